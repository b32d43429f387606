// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.ErrorReasons;
import io.varve.proto.HealthReason;
import io.varve.proto.ShellWord;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import io.varve.proto.v1.WaitingDeadLetters;
import io.varve.queue.state.QueueStates;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Explains the state of a queue. Each reason is reported once, for the first partition that has it. */
final class QueueExplanations {
    private static final long UNKNOWN = -1;

    /** Locks "keep expiring" if at least this many have, and they are at least a tenth of the deliveries. */
    private static final int EXPIRED_LOCKS_MIN = 3;

    /** Retention is near when the oldest unfinished record has reached this share of {@code retention.ms}. */
    static final double RETENTION_SHARE = 0.8;

    private final QueueDescription queue;
    private final MetadataImage image;
    private final String name;
    private final String argument;
    private final Map<String, ClusterProblem> found = new LinkedHashMap<>();

    private QueueExplanations(QueueDescription queue, MetadataImage image) {
        this.queue = queue;
        this.image = image;
        this.name = "queue " + queue.getQueue();
        this.argument = ShellWord.of(queue.getQueue());
    }

    /** A missing coordinator is the explanation, and any other error of the description is thrown as a {@link BrokerException}. */
    static ExplainResponse of(QueueDescription queue, MetadataImage image) {
        if (queue.hasError() && !queue.getError().getRetriable()) {
            throw new BrokerException(queue.getError());
        }
        return new QueueExplanations(queue, image).explain();
    }

    private ExplainResponse explain() {
        if (queue.hasError()) {
            return new FindingList()
                    .add(problem(
                            HealthReason.COORDINATOR_NOT_AVAILABLE,
                            "its acknowledgements cannot be stored: "
                                    + queue.getError().getMessage(),
                            "`varve why " + QueueStates.TOPIC.name() + "`"))
                    .explain(name + " cannot be described");
        }
        queue.getPartitionsList().forEach(this::checkError);
        queue.getPartitionsList().forEach(this::checkStall);
        checkWorkers();
        queue.getPartitionsList().forEach(this::checkRetention);
        checkLocks();
        checkLosses();
        checkDeadLetters();
        return new FindingList()
                .addAll(found.values())
                .explain("%s has %s, %s and a lag of %s, with %d acquired"
                        .formatted(
                                name,
                                count(workers(), "worker"),
                                count(queue.getPartitionsCount(), "partition"),
                                count(sum(QueuePartitionDescription::getLag), "record"),
                                sum(one -> one.getRecords().getAcquired())));
    }

    private void checkError(QueuePartitionDescription one) {
        if (!one.hasError()) {
            return;
        }
        String cause = one.getError().getMessage();
        long dead = one.getRecords().getDead();
        if (one.getOpen() && dead > 0 && !queue.getDeadLetterTopic().isEmpty()) {
            add(
                    HealthReason.DEAD_LETTERS_NOT_COPIED,
                    "%s cannot copy %d dead records of %s to %s: %s"
                            .formatted(name, dead, label(one), queue.getDeadLetterTopic(), cause),
                    "the leader retries, and the records wait; `varve why " + queue.getDeadLetterTopic() + "`");
        } else {
            add(FindingList.of(
                    ErrorReasons.name(one.getError().getReason()),
                    "queue=" + queue.getQueue(),
                    name + " has a failure in " + label(one) + ": " + cause,
                    "`varve why " + label(one) + "` and `varve why " + QueueStates.TOPIC.name() + "`"));
        }
    }

    private void checkStall(QueuePartitionDescription one) {
        QueueCounts records = one.getRecords();
        String stopped = name + " reads no more from " + label(one) + ", because ";
        if (one.getStall() == QueueStall.QUEUE_STALL_LOCK_LIMIT) {
            add(
                    HealthReason.QUEUE_LOCK_LIMIT,
                    "%s delivers no more from %s, because its workers hold %d records, which is the limit"
                            .formatted(name, label(one), records.getAcquired()),
                    "check that the workers acknowledge, or " + raise(GroupConfigCatalog.MAX_RECORD_LOCKS));
        } else if (one.getStall() != QueueStall.QUEUE_STALL_UNSPECIFIED && one.getStallKeyOffset() >= 0) {
            add(
                    HealthReason.QUEUE_KEY_BLOCKED,
                    stopped
                            + "%d records wait for earlier ones of their keys, most for the one at offset %d"
                                    .formatted(records.getBlocked(), one.getStallKeyOffset()),
                    "make a worker accept or reject that record, or " + raise(GroupConfigCatalog.MAX_PENDING));
        } else if (one.getStall() == QueueStall.QUEUE_STALL_PENDING_LIMIT) {
            add(
                    HealthReason.QUEUE_PENDING_LIMIT,
                    stopped
                            + "it is at its limit with %d delayed and %d dead records"
                                    .formatted(records.getDelayed(), records.getDead()),
                    "wait until they are due, or " + raise(GroupConfigCatalog.MAX_PENDING));
        } else if (one.getStall() == QueueStall.QUEUE_STALL_NODE_LIMIT) {
            add(
                    HealthReason.QUEUE_NODE_LIMIT,
                    stopped + "the unfinished records of all queues fill the memory of node " + one.getLeader(),
                    "find the queues with many delayed, blocked or dead records with `varve queue describe`");
        }
    }

    private void checkWorkers() {
        long waiting = sum(one ->
                one.getLag() - one.getRecords().getDelayed() - one.getRecords().getDead());
        if (workers() == 0 && sum(one -> one.getRecords().getAcquired()) == 0 && waiting > 0) {
            String message =
                    name + " has no workers, and " + count(waiting, "record") + (waiting == 1 ? " waits" : " wait");
            addForQueue(problem(
                    HealthReason.QUEUE_WITHOUT_WORKERS,
                    message + oldest(max(QueuePartitionDescription::getOldestAgeMs)),
                    "start its workers"));
        }
    }

    /** Returns the end of a sentence about a backlog. The age of its records says nothing about when its readers left. */
    static String oldest(long ageMillis) {
        return ageMillis < 0 ? "" : "; the oldest is " + MqttFindings.span(ageMillis) + " old";
    }

    private void checkDeadLetters() {
        WaitingDeadLetters waiting = queue.getWaitingDeadLetters();
        if (waiting.getCount() > 0) {
            addForQueue(problem(
                    HealthReason.QUEUE_DEAD_LETTERS,
                    name + " has " + (waiting.getShared() ? "at most " : "") + count(waiting.getCount(), "dead letter"),
                    "`varve queue dead " + argument + "` lists the reasons"));
        }
    }

    /** Only a queue that retention does not wait for (Q30) is about to lose records. */
    private void checkRetention(QueuePartitionDescription one) {
        long retentionMillis = image.topic(one.getTopic())
                .filter(TopicConfigCatalog::hasDeletePolicy)
                .map(topic -> TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_MS))
                .orElse(UNKNOWN);
        boolean holds = image.featureLevel() >= FeatureRange.SAFE_DEFAULTS
                && image.groupConfig(queue.getQueue()).holdsRetention();
        if (!holds && retentionMillis > 0 && one.getOldestAgeMs() >= retentionMillis * RETENTION_SHARE) {
            add(
                    HealthReason.QUEUE_RETENTION_NEAR,
                    "the oldest unfinished record of %s in %s is %d s old, and retention deletes records after %d s"
                            .formatted(name, label(one), one.getOldestAgeMs() / 1000, retentionMillis / 1000),
                    "add workers, or keep records longer: `varve topic alter " + one.getTopic()
                            + " --set retention.ms=TIME`");
        }
    }

    private void checkLocks() {
        long expired = sum(one -> one.getTotals().getExpiredLocks());
        long deliveries = sum(one -> one.getTotals().getDeliveries());
        if (expired >= EXPIRED_LOCKS_MIN && expired * 10 >= deliveries) {
            addForQueue(problem(
                    HealthReason.QUEUE_LOCKS_EXPIRING,
                    "the locks of %d of the last %d deliveries of %s have expired".formatted(expired, deliveries, name),
                    "let workers take fewer records or renew their locks, or "
                            + raise(GroupConfigCatalog.LOCK_DURATION_MS)));
        }
    }

    private void checkLosses() {
        long discarded = sum(one -> one.getTotals().getDiscarded());
        if (discarded > 0) {
            addForQueue(problem(
                    HealthReason.QUEUE_RECORDS_DISCARDED,
                    name + " has discarded " + count(discarded, "dead record"),
                    queue.getDeadLetterTopic().isEmpty()
                            ? "keep future ones: `varve queue alter " + argument + " --unset "
                                    + GroupConfigCatalog.DEAD_LETTERS + "`"
                            : "none: it now copies them to " + queue.getDeadLetterTopic()));
        }
        long expired = sum(one -> one.getTotals().getExpired());
        if (expired > 0) {
            addForQueue(problem(
                    HealthReason.QUEUE_RECORDS_EXPIRED,
                    "a trim or retention has deleted " + count(expired, "record") + " that " + name
                            + " had not finished",
                    "produce the jobs again if they are needed, and add workers or raise the retention of its topics"));
        }
    }

    private long workers() {
        return Math.max(0, max(QueuePartitionDescription::getWorkers));
    }

    private long max(ToLongFunction<QueuePartitionDescription> value) {
        return queue.getPartitionsList().stream().mapToLong(value).max().orElse(UNKNOWN);
    }

    /** Unknown values count as 0. */
    private long sum(ToLongFunction<QueuePartitionDescription> value) {
        return queue.getPartitionsList().stream()
                .mapToLong(value)
                .filter(known -> known > 0)
                .sum();
    }

    private String raise(String config) {
        return "raise the limit: `varve queue alter " + argument + " --set " + config + "=N`";
    }

    private static String label(QueuePartitionDescription one) {
        return one.getTopic() + ":" + one.getPartition();
    }

    private void addForQueue(ClusterProblem problem) {
        found.put(problem.getReason(), problem);
    }

    /** Adds a problem of one partition. */
    private void add(HealthReason reason, String message, String next) {
        add(problem(reason, message, next));
    }

    private void add(ClusterProblem problem) {
        ClusterProblem first = found.getOrDefault(problem.getReason(), problem);
        found.put(
                problem.getReason(),
                first.toBuilder()
                        .setAffectedPartitions(first.getAffectedPartitions() + 1)
                        .build());
    }

    private ClusterProblem problem(HealthReason reason, String message, String next) {
        return reason.finding("queue=" + queue.getQueue(), message, next);
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
