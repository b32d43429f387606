// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Retention by time deletes no record that a queue has not finished (I62), and resumes when the queues have moved on (L20). */
final class RetentionWaits extends QueueInvariant {
    /** What two passes of retention must have deleted. The later one may still be running. */
    private record Due(long earlier, long later) {}

    private final Evidence evidence;

    /** The records from these offsets on were committed after the queue's state, so no pass can have missed the queue. */
    private final Map<QueueHistory, Long> protectedFrom = new HashMap<>();

    private final Map<LogId, Long> overridden = new HashMap<>();
    private final Map<LogId, Due> due = new LinkedHashMap<>();

    RetentionWaits(Evidence evidence) {
        super("I62", evidence);
        this.evidence = evidence;
    }

    /** Something other than retention by time may delete the records below this offset. */
    void mayDelete(LogId id, long offset) {
        overridden.merge(id, offset, Math::max);
    }

    @Override
    void stored(QueueHistory history, QueueHistory.State before, QueueHistory.State after) {
        check(history, before);
        if (evidence.cluster.committed().featureLevel() >= FeatureRange.SAFE_DEFAULTS) {
            protectedFrom.putIfAbsent(
                    history, evidence.partition(history.log).committed.endOffset());
        }
    }

    void check(QueueHistory history, QueueHistory.State state) {
        if (!protectedFrom.containsKey(history)) {
            return;
        }
        if (evidence.cluster
                .committed()
                .topic(history.log.topicId())
                .filter(RetentionWaits::isOverridden)
                .isPresent()) {
            mayDelete(history.log, Long.MAX_VALUE);
        }
        UserLogs.Tiers tiers = evidence.userLogs.tiers();
        long from = Math.max(
                protectedFrom.get(history),
                Math.max(
                        overridden.getOrDefault(history.log, 0L),
                        tiers == null ? 0 : tiers.requestedStart(history.log)));
        long first = firstUnfinished(state, from);
        if (truth.isExpired(history, first) && !truth.isUnclean(history.log) && !hasLostState(history)) {
            fail(history, first, "is unfinished, but retention by time has deleted it");
        }
    }

    private static boolean isOverridden(TopicImage topic) {
        return topic.mode().isMirror() || TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_BYTES) >= 0;
    }

    private boolean hasLostState(QueueHistory history) {
        return history.shard != null && truth.isUnclean(history.shard.id);
    }

    private static long firstUnfinished(QueueHistory.State state, long from) {
        Long listed = state.unfinished().ceilingKey(from);
        return listed != null ? listed : Math.max(from, state.head().getEndOffset());
    }

    /** A leader begins a pass. Its previous pass has found the records below this offset expired. */
    void retaining(LogId id, long expiredOffset) {
        long finished = expiredOffset;
        for (QueueHistory history : truth.histories()) {
            QueueHistory.State state = history.state;
            if (state != null
                    && history.log.topicId().equals(id.topicId())
                    && id.partition() >= state.head().getInitialPartitions()) {
                finished = 0; // Q20: the queue would read this added partition, but no simulated worker does.
            }
            if (state != null && history.log.equals(id)) {
                check(history, state);
                long first = firstUnfinished(state, 0);
                truth.count(
                        "passes of retention held",
                        first < expiredOffset && !truth.isExpired(history, expiredOffset - 1) ? 1 : 0);
                finished = Math.min(finished, first);
            }
        }
        due.put(id, new Due(due.getOrDefault(id, new Due(0, 0)).later, finished));
    }

    /** The store deletes whole objects, so this leaves out the runs with tiering. */
    List<Violation> missing() {
        return due.entrySet().stream()
                .filter(one -> evidence.userLogs.tiers() == null && !truth.isUnclean(one.getKey()))
                .filter(one -> evidence.partition(one.getKey()).decidedStart
                        < Math.min(one.getValue().earlier, one.getValue().later))
                .map(one -> new Violation(
                        "L20",
                        one.getKey(),
                        "the records below offset " + one.getValue().earlier
                                + " are expired and finished, but not deleted"))
                .toList();
    }
}
