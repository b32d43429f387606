// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A conditional batch is stored at the offset that it expects, and never after a final refusal. */
final class ConditionsHold extends Invariant {
    private final Map<Long, Long> expected = new HashMap<>(); // by batch id
    private final Set<Long> stored = new HashSet<>();
    private final Set<Long> refused = new HashSet<>();
    private final Map<LogId, Set<Long>> exempt = new HashMap<>();
    private final LossTracker losses = new LossTracker();

    ConditionsHold(Evidence evidence) {
        super("I38", evidence);
    }

    void expects(long batchId, long endOffset) {
        expected.put(batchId, endOffset);
    }

    void conditionRefused(PartitionTruth partition, long batchId) {
        refused.add(batchId);
        evidence.transactions.count("conditional appends refused");
        checkRefusal(partition, batchId);
    }

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        for (int i = fromIndex; i < leader.partition.committed.size(); i++) {
            BatchSeen batch = leader.partition.committed.at(i);
            Long offset = expected.get(batch.batchId());
            if (offset != null) {
                if (offset != batch.baseOffset()) {
                    fail(leader.id(), "a batch that expects offset " + offset + " is stored at " + batch);
                }
                stored.add(batch.batchId());
                evidence.transactions.count("conditional appends stored");
                checkRefusal(leader.partition, batch.batchId());
            }
        }
    }

    /** A batch that was sent before the loss and expects a lost offset may be stored in one history of the log and refused in the other. */
    @Override
    void forgiven(PartitionTruth partition) {
        for (LossTracker.Change loss : losses.poll(List.of(partition))) {
            expected.forEach((batchId, offset) -> {
                if (offset >= loss.fromOffset() && offset < loss.endOffset()) {
                    exempt.computeIfAbsent(partition.id, id -> new HashSet<>()).add(batchId);
                }
            });
        }
    }

    private void checkRefusal(PartitionTruth partition, long batchId) {
        if (stored.contains(batchId)
                && refused.contains(batchId)
                && !exempt.getOrDefault(partition.id, Set.of()).contains(batchId)) {
            fail(
                    partition.id,
                    "the batch that expects offset " + expected.get(batchId)
                            + " is stored, but its condition was finally refused");
        }
    }
}
