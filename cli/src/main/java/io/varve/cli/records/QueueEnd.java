// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Units;
import io.varve.proto.AclWords;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides from a queue's description whether an idle worker has reached its end. A lack of deliveries does not prove that, because a leader may
 * still be loading the queue's state. Confined to one thread.
 */
final class QueueEnd implements BooleanSupplier {
    /** For this long after a delivery, a locked record may be in flight to this worker. */
    private static final Duration IN_FLIGHT = Duration.ofSeconds(2);

    private final Console console;
    private final List<String> topics;
    private final Supplier<QueueDescription> descriptions;
    private final Duration timeout;
    private final LongSupplier nanoClock;
    private long lastDeliveries = -1;
    private long lastChangeNanos;

    QueueEnd(
            Console console,
            List<String> topics,
            Supplier<QueueDescription> descriptions,
            Duration timeout,
            LongSupplier nanoClock) {
        this.console = console;
        this.topics = topics;
        this.descriptions = descriptions;
        this.timeout = timeout;
        this.nanoClock = nanoClock;
    }

    /** @throws CommandFailure if the queue has delivered nothing for the timeout, although it is not at its end */
    @Override
    public boolean getAsBoolean() {
        long requestNanos = nanoClock.getAsLong();
        QueueDescription queue = descriptions.get();
        List<QueuePartitionDescription> partitions = queue.getPartitionsList().stream()
                .filter(partition -> topics.contains(partition.getTopic()))
                .toList();
        long known = partitions.stream()
                .map(QueuePartitionDescription::getTopic)
                .distinct()
                .count();
        long deliveries = partitions.stream()
                .mapToLong(partition -> partition.getTotals().getDeliveries())
                .sum();
        if (deliveries != lastDeliveries) {
            lastDeliveries = deliveries;
            lastChangeNanos = nanoClock.getAsLong();
        }
        long quietNanos = requestNanos - lastChangeNanos;
        if (known == topics.size() && partitions.stream().allMatch(QueueEnd::hasNothingReady)) {
            boolean isEnd = quietNanos >= IN_FLIGHT.toNanos()
                    || partitions.stream()
                            .allMatch(partition -> partition.getRecords().getAcquired() == 0);
            if (isEnd) {
                noteUnfinished(partitions);
            }
            return isEnd;
        }
        if (quietNanos >= timeout.toNanos()) {
            throw queue.hasError() ? Failures.of(queue.getError()) : timeoutFailure(queue.getQueue());
        }
        return false;
    }

    private static boolean hasNothingReady(QueuePartitionDescription partition) {
        if (partition.getEndOffset() < 0 || partition.getHighWatermark() < 0) {
            return false;
        }
        return partition.getStall() != QueueStall.QUEUE_STALL_OPENING
                && partition.getRecords().getAvailable() == 0
                && partition.getEndOffset() >= partition.getHighWatermark();
    }

    private void noteUnfinished(List<QueuePartitionDescription> partitions) {
        long waiting = 0;
        for (QueuePartitionDescription partition : partitions) {
            QueueCounts records = partition.getRecords();
            waiting += records.getDelayed() + records.getBlocked() + records.getAcquired();
        }
        if (waiting > 0) {
            console.note(Units.grouped(waiting) + (waiting == 1 ? " record is" : " records are")
                    + " delayed or held by other workers; add -F to keep waiting");
        }
    }

    private CommandFailure timeoutFailure(String queue) {
        return CommandFailure.timedOut(
                "queue " + AclWords.shell(queue) + " has delivered no record for " + Units.span(timeout.toMillis())
                        + ", although it has not reached the end of " + String.join(", ", topics),
                "run varve why " + AclWords.shell("queue/" + queue)
                        + " to find the cause; to wait longer, add -F or raise --timeout");
    }
}
