// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.record.BatchKeys;
import io.varve.record.KeyCondition;
import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import io.varve.replication.producer.ProducerStates;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the conditions of single keys. A false refusal costs its writer another read, but a false success would lose an update, so whatever is not
 * known counts as a change. Nothing is stored or replicated. <i>Confined to the partition loop.</i>
 */
final class KeyConditions {
    private final LedEpoch epoch;
    private final ProducerStates producers;
    private @Nullable KeyTable table;

    KeyConditions(LedEpoch epoch, ProducerStates producers) {
        this.epoch = epoch;
        this.producers = producers;
    }

    private KeyTable table() {
        if (table == null) {
            table = new KeyTable(epoch.log.stagedEndOffset(), producers.keyTables());
        }
        return table;
    }

    /** Notes the records that are about to be staged. If their keys are unknown, the next table's floor is above them (T33). */
    void staging(@Nullable BatchKeys keys) {
        if (keys == null) {
            release();
            return;
        }
        KeyTable known = table();
        long end = epoch.log.stagedEndOffset();
        for (int hash : keys.hashes()) {
            known.put(hash, ++end);
        }
    }

    void release() {
        if (table != null) {
            table.release();
            table = null;
        }
    }

    /** Returns why the batch must not be stored, or null. A KEY_CONFLICT is final once its end offset is committed (T36). */
    AppendResult.@Nullable Rejected refusal(@Nullable BatchKeys keys) {
        if (keys == null || keys.conditions().isEmpty()) {
            return null;
        }
        KeyTable known = table();
        Set<Integer> earlier = new HashSet<>();
        List<Integer> conflicts = new ArrayList<>();
        String firstCause = "";
        long readOffset = 0;
        int passed = 0;
        for (BatchKeys.Condition condition : keys.conditions()) {
            if (condition.offset() > epoch.log.stagedEndOffset() || condition.leaderEpoch() > epoch.leaderEpoch) {
                return ahead(condition);
            }
            while (passed < condition.index()) {
                earlier.add(keys.hashes()[passed++]);
            }
            int hash = keys.hashes()[condition.index()];
            long end = known.end(hash);
            String cause = cause(condition, end, earlier.contains(hash));
            if (cause != null && conflicts.size() < KeyCondition.CONFLICTS_MAX) {
                firstCause = conflicts.isEmpty() ? cause : firstCause;
                conflicts.add(condition.index());
                readOffset = Math.max(readOffset, Math.max(end, condition.offset()));
            }
            if (end > condition.offset() && condition.offset() >= known.floor && !known.isExact(hash)) {
                known.grow(); // The refusal is probably false.
            }
        }
        if (conflicts.isEmpty()) {
            return null;
        }
        return new AppendResult.Rejected(
                RejectReason.KEY_CONFLICT,
                epoch.withPartition(firstCause + "; read up to offset " + readOffset + ", and decide again"),
                AppendResult.NO_TIME,
                readOffset,
                conflicts);
    }

    private @Nullable String cause(BatchKeys.Condition condition, long keyEnd, boolean isInBatch) {
        long offset = condition.offset();
        if (keyEnd > offset) { // T34
            return "a key may have changed since offset " + offset + ", up to which its writer has read";
        }
        if (isInBatch) { // T35
            return "a key with a condition has an earlier record in the same batch";
        }
        if (condition.leaderEpoch() == epoch.leaderEpoch) {
            return null;
        }
        int before = epoch.epochBefore(offset);
        return before == 0 || before == condition.leaderEpoch() // T38
                ? null
                : "a writer has read up to offset " + offset + " in leader epoch " + condition.leaderEpoch()
                        + ", but the record before that offset has epoch " + before;
    }

    private AppendResult.Rejected ahead(BatchKeys.Condition condition) {
        return epoch.mayBeDeposed() // The writer may have read from a newer leader.
                ? epoch.rejection(RejectReason.NOT_LEADER_OR_FOLLOWER, "this node has lost contact with the controller")
                : epoch.rejection(
                        RejectReason.OFFSET_OUT_OF_RANGE,
                        "a condition has offset " + condition.offset() + " in leader epoch " + condition.leaderEpoch()
                                + ", but the log ends at " + epoch.log.stagedEndOffset() + " in epoch "
                                + epoch.leaderEpoch
                                + "; use the position up to which the writer has read");
    }
}
