// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ConfigEntry;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueueListing;
import io.varve.proto.v1.QueueLock;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.WaitingDeadLetters;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats queues for people. A client chooses a queue's name, so it is quoted and cannot control a terminal. Stateless. */
final class QueueReport {
    private static final int SHOWN_LOCKS = 10;

    private record Held(QueuePartitionDescription partition, QueueLock lock) {}

    private QueueReport() {}

    static String list(List<QueueListing> queues) {
        Table table = new Table("QUEUE", "TOPICS", "DEAD-LETTER-TOPIC");
        for (QueueListing queue : queues) {
            table.row(
                    AclWords.shell(queue.getQueue()),
                    Table.orDash(String.join(",", queue.getTopicsList())),
                    Table.orDash(queue.getDeadLetterTopic()));
        }
        return table.render();
    }

    static String configs(List<ConfigEntry> configs) {
        Table table = new Table("CONFIG", "VALUE", "SOURCE");
        for (ConfigEntry config : configs) {
            table.row(
                    config.getName(),
                    config.getValue().isEmpty() ? "-" : AclWords.shell(config.getValue()),
                    config.getIsDefault() ? "default" : "queue");
        }
        return table.render();
    }

    static String describe(QueueDescription queue) {
        List<QueuePartitionDescription> partitions = queue.getPartitionsList();
        boolean isKnown = partitions.stream().allMatch(partition -> partition.getLag() >= 0);
        String head = "QUEUE %s   BACKLOG %s   WORKERS %d   DEAD-LETTER-TOPIC %s%s\n"
                .formatted(
                        AclWords.shell(queue.getQueue()),
                        isKnown ? Units.grouped(sum(partitions, QueuePartitionDescription::getLag)) : "unknown",
                        partitions.stream()
                                .mapToInt(QueuePartitionDescription::getWorkers)
                                .max()
                                .orElse(0),
                        Table.orDash(queue.getDeadLetterTopic()),
                        queue.getDeadLetterTopic().isEmpty() ? "" : "   DEAD-LETTERS " + deadLetters(queue));
        if (partitions.isEmpty()) {
            return head + "The queue has not read any topic yet.\n";
        }
        return Stream.of(head, partitions(partitions), locks(partitions), remarks(partitions))
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("\n"));
    }

    private static String deadLetters(QueueDescription queue) {
        WaitingDeadLetters waiting = queue.getWaitingDeadLetters();
        return queue.hasWaitingDeadLetters()
                ? (waiting.getShared() ? "at most " : "") + Units.grouped(waiting.getCount())
                : "unknown";
    }

    private static String partitions(List<QueuePartitionDescription> partitions) {
        Table table = new Table(
                "PARTITION", ">BACKLOG", ">READY", ">LOCKED", ">DELAYED", ">BLOCKED", ">DEAD", ">OLDEST", ">WORKERS");
        for (QueuePartitionDescription partition : partitions) {
            QueueCounts records = partition.getRecords();
            long notReady = records.getAcquired() + records.getDelayed() + records.getBlocked() + records.getDead();
            long lag = partition.getLag();
            table.row(
                    name(partition),
                    lag < 0 ? "-" : lag,
                    lag < 0 ? "-" : Math.max(0, lag - notReady),
                    records.getAcquired(),
                    records.getDelayed(),
                    records.getBlocked(),
                    records.getDead(),
                    partition.getOldestAgeMs() < 0 ? "-" : Units.span(partition.getOldestAgeMs()),
                    partition.getWorkers());
        }
        return table.render();
    }

    private static String locks(List<QueuePartitionDescription> partitions) {
        List<Held> oldest = partitions.stream()
                .flatMap(partition -> partition.getOldestLocksList().stream().map(lock -> new Held(partition, lock)))
                .sorted(Comparator.comparingLong(held -> held.lock().getRemainingMs()))
                .limit(SHOWN_LOCKS)
                .toList();
        Table table = new Table("LOCKED-IN", "OFFSETS", ">DELIVERY", ">EXPIRES-IN");
        for (Held held : oldest) {
            QueueLock lock = held.lock();
            table.row(
                    name(held.partition()),
                    lock.getFirstOffset()
                            + (lock.getLastOffset() > lock.getFirstOffset() ? "-" + lock.getLastOffset() : ""),
                    lock.getDeliveryCount(),
                    Units.span(Math.max(0, lock.getRemainingMs())));
        }
        return oldest.isEmpty() ? "" : table.render();
    }

    private static String remarks(List<QueuePartitionDescription> partitions) {
        StringBuilder text = new StringBuilder();
        for (QueuePartitionDescription partition : partitions) {
            String stall = stall(partition);
            if (!stall.isEmpty()) {
                text.append(name(partition) + " is stalled: " + stall + ".\n");
            }
            if (partition.hasError()) {
                String message = Table.printable(partition.getError().getMessage());
                text.append(name(partition) + ": " + message + "\n");
            }
        }
        long discarded = sum(partitions, partition -> partition.getTotals().getDiscarded());
        if (discarded > 0) {
            text.append("Dead records discarded: " + Units.grouped(discarded) + "\n");
        }
        long expired = sum(partitions, partition -> partition.getTotals().getExpired());
        if (expired > 0) {
            text.append("Unfinished records deleted by retention: " + Units.grouped(expired) + "\n");
        }
        return text.toString();
    }

    private static String stall(QueuePartitionDescription partition) {
        String key = partition.getStallKeyOffset() < 0
                ? ""
                : ", and most wait for the key of offset " + partition.getStallKeyOffset();
        return switch (partition.getStall()) {
            case QUEUE_STALL_OPENING -> "its leader is loading the queue's state";
            case QUEUE_STALL_LOCK_LIMIT -> "workers hold as many records as share.partition.max.record.locks allows";
            case QUEUE_STALL_PENDING_LIMIT -> "its unfinished records have reached queue.max.pending" + key;
            case QUEUE_STALL_NODE_LIMIT -> "unfinished records have used up its leader's memory for queues" + key;
            case QUEUE_STALL_UNSPECIFIED, UNRECOGNIZED -> "";
        };
    }

    private static long sum(
            List<QueuePartitionDescription> partitions, ToLongFunction<QueuePartitionDescription> number) {
        return partitions.stream().mapToLong(number).sum();
    }

    private static String name(QueuePartitionDescription partition) {
        return partition.getTopic() + ":" + partition.getPartition();
    }
}
