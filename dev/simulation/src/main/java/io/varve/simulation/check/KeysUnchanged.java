// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.record.BatchKeys;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** A record with a condition is stored only if its key has not changed since its position, and never after a refusal. Writers succeed in the end. */
final class KeysUnchanged extends Invariant {
    /** Once the faults have ended, a fresh position is refused only if another client's batch comes in between. */
    private static final int REFUSALS_MAX = 8;

    private final Map<Long, BatchKeys> sent = new HashMap<>(); // by batch id
    private final Set<Long> stored = new HashSet<>();
    private final Set<Long> refused = new HashSet<>();
    private final Set<Long> exempt = new HashSet<>();
    private final Map<Integer, Integer> refusalsInARow = new HashMap<>(); // by writer
    private final LossTracker losses = new LossTracker();

    KeysUnchanged(Evidence evidence) {
        super("I66", evidence);
    }

    void sent(long batchId, BatchKeys keys) {
        sent.put(batchId, keys);
    }

    void answered(int writer, LogId id, long batchId, boolean isStored, boolean haveFaultsEnded) {
        if (isStored) {
            refusalsInARow.remove(writer);
            return;
        }
        refused.add(batchId);
        evidence.transactions.count("key conditions refused");
        checkRefusal(id, batchId);
        if (haveFaultsEnded && refusalsInARow.merge(writer, 1, Integer::sum) > REFUSALS_MAX) {
            evidence.report(
                    "L22",
                    id,
                    "writer " + writer + " was refused more than " + REFUSALS_MAX + " times in a row after the faults");
        }
    }

    @Override
    void advanced(ReplicaMirror leader, ReplicaView view, int fromIndex) {
        MirrorLog log = leader.partition.committed;
        for (int i = fromIndex; i < log.size(); i++) {
            BatchKeys keys = sent.get(log.at(i).batchId());
            if (keys != null) {
                for (BatchKeys.Condition condition : keys.conditions()) {
                    check(leader, i, keys.hashes()[condition.index()], condition);
                    evidence.transactions.count("key conditions stored");
                }
                stored.add(log.at(i).batchId());
                checkRefusal(leader.id(), log.at(i).batchId());
            }
        }
    }

    private void check(ReplicaMirror leader, int index, int hash, BatchKeys.Condition condition) {
        MirrorLog log = leader.partition.committed;
        long own = log.at(index).baseOffset() + condition.index();
        for (int i = index; i >= 0 && log.at(i).endOffset() >= condition.offset(); i--) {
            BatchSeen batch = log.at(i);
            BatchKeys keys = sent.get(batch.batchId());
            for (long offset = Math.max(batch.baseOffset(), condition.offset());
                    keys != null && offset < Math.min(batch.endOffset(), own);
                    offset++) {
                if (keys.hashes()[(int) (offset - batch.baseOffset())] == hash) {
                    fail(
                            leader.id(),
                            "the record at " + own + " has " + condition + ", but its key has a record at " + offset);
                }
            }
            boolean wasRead =
                    batch.baseOffset() < condition.offset() && condition.offset() > leader.partition.decidedStart;
            if (wasRead && batch.leaderEpoch() > condition.leaderEpoch()) {
                fail(
                        leader.id(),
                        "the record at " + own + " has " + condition + ", but its writer cannot have read " + batch);
            }
        }
    }

    /** A batch that was sent before a loss may be stored in one history of the log, and refused in the other. */
    @Override
    void forgiven(PartitionTruth partition) {
        if (!losses.poll(List.of(partition)).isEmpty()) {
            exempt.addAll(sent.keySet());
        }
    }

    private void checkRefusal(LogId id, long batchId) {
        if (stored.contains(batchId) && refused.contains(batchId) && !exempt.contains(batchId)) {
            fail(
                    id,
                    "a batch with " + Objects.requireNonNull(sent.get(batchId)).conditions()
                            + " is stored, but it was finally refused");
        }
    }
}
