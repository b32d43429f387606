// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.queue.core.QueuePartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * In the end every record is done, except those that are not due yet and, in an ordered queue, the later records of their keys. Such records stop no
 * others until they fill the queue's bound (L11).
 */
final class QueuesDrain {
    /** A record that has become due within this time may still be in flight. */
    private static final long GRACE_MILLIS = 3_000;

    private record Worked(String queue, String topic, int partition) {}

    private final Evidence evidence;
    private final QueueTruth truth;
    private final KeyOrder order;
    private final List<Worked> worked = new ArrayList<>();
    private IntToLongFunction wallMillis = node -> 0;

    QueuesDrain(Evidence evidence, KeyOrder order) {
        this.evidence = evidence;
        this.truth = evidence.queues;
        this.order = order;
    }

    void expectsProgress(String queue, String topic, int partition) {
        worked.add(new Worked(queue, topic, partition));
    }

    void wallClocks(IntToLongFunction millisByNode) {
        wallMillis = millisByNode;
    }

    List<Violation> missing() {
        List<Violation> missing = new ArrayList<>();
        for (Worked one : worked) {
            TopicImage topic = evidence.cluster.committed().topic(one.topic()).orElse(null);
            PartitionImage image =
                    topic == null ? null : topic.partition(one.partition()).orElse(null);
            if (topic != null && image != null && image.hasLeader()) {
                QueueHistory history = truth.history(new QueuePartition(one.queue(), topic.id(), one.partition()));
                String lack = lack(history, wallMillis.applyAsLong(image.leader()));
                if (lack != null) {
                    missing.add(new Violation("L11", history.log, lack));
                }
            }
        }
        return missing;
    }

    private @Nullable String lack(QueueHistory history, long nowMillis) {
        QueueHistory.State state = history.state;
        if (state == null) {
            return "queue " + history.partition.queue() + " has never stored its state";
        }
        for (Map.Entry<Long, StoredRun> entry : state.unfinished().entrySet()) {
            long offset = entry.getKey();
            if (entry.getValue().getDueMs() < nowMillis - GRACE_MILLIS && !order.isBlocked(history, state, offset)) {
                return history.describe(offset) + " is unfinished at " + nowMillis + ": " + entry.getValue();
            }
        }
        return startsInOpenTransaction(history) ? null : unread(history, state, nowMillis);
    }

    /** Q19: a queue that starts at the latest offset can be ahead of the last stable offset, which a paused mirror never advances. */
    private boolean startsInOpenTransaction(QueueHistory history) {
        long end = evidence.partition(history.log).committed.endOffset();
        return history.settings.mode().readsCommitted()
                && truth.offsets(history.log, 0, Math.min(history.startOffset, end))
                        .filter(offset -> !truth.isGone(history, offset))
                        .mapToObj(offset -> truth.record(history.log, offset))
                        .anyMatch(record -> record != null && record.outcome() == TransactionTruth.Outcome.UNDECIDED);
    }

    /** Reading alone causes no write, so records that wait for their key may lie beyond the stored end offset. */
    private @Nullable String unread(QueueHistory history, QueueHistory.State state, long nowMillis) {
        int pending = state.unfinished().size();
        long end = evidence.partition(history.log).committed.endOffset();
        for (long offset = state.head().getEndOffset();
                offset < end && pending < history.settings.maxPending();
                offset = truth.skipEmpty(history.log, offset + 1)) {
            QueueTruth.Stored record = Objects.requireNonNull(truth.record(history.log, offset));
            if (truth.isGone(history, offset) || NothingSkipped.isHidden(history, record)) {
                continue;
            }
            if (history.settings.mode().readsCommitted() && record.outcome() == TransactionTruth.Outcome.UNDECIDED) {
                return null; // L10 is about transactions that stay open.
            }
            boolean isDue = !history.settings.mode().hasDelays() || record.dueMillis() < nowMillis - GRACE_MILLIS;
            if (isDue && !order.isBlocked(history, state, offset)) {
                return history.describe(offset) + " is not below the stored end offset "
                        + state.head().getEndOffset() + ", with " + pending + " unfinished records";
            }
            pending++;
        }
        return null;
    }
}
