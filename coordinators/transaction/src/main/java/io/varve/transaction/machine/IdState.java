// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.TransactionState;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The record of one transactional id (T1). <i>Immutable.</i>
 *
 * @param previous the current instance's identity before its epoch was last raised; null once it has used the new one, or if it has had no other
 * @param current the open transaction, or the most recent one; {@link Transaction#NONE} if this instance has not begun one
 * @param decision the outcome of the most recent transaction that has ended
 * @param uncleanEpoch the leader epoch of the shard's last unclean recovery before the producer id was issued; 0 if there was none (T29)
 */
record IdState(
        TransactionState state,
        ProducerIdAndEpoch producer,
        @Nullable ProducerIdAndEpoch previous,
        int timeoutMillis,
        long updatedMillis,
        Transaction current,
        @Nullable Decision decision,
        int uncleanEpoch) {

    private static final int IDLE_BYTES = 330;

    /** The timer or the markers of an unfinished transaction. */
    private static final int UNFINISHED_BYTES = 350;

    private static final int PARTITION_BYTES = 60;

    /** Estimates the heap of an id that has no unfinished transaction. */
    static long idleBytes(String id) {
        return IDLE_BYTES + id.length();
    }

    static long heapBytes(String id, IdState state) {
        return idleBytes(id)
                + (state.isIdle() ? 0 : UNFINISHED_BYTES + (long) state.current.partitions.size() * PARTITION_BYTES);
    }

    /**
     * @param partitions in ascending order; empty once all markers are committed
     * @param addedByWrite whether a write added a partition, which only a V2 producer does
     */
    record Transaction(long startMillis, List<PartitionId> partitions, boolean addedByWrite) {
        static final Transaction NONE = new Transaction(-1, List.of(), false);

        boolean contains(PartitionId partition) {
            return Collections.binarySearch(partitions, partition) >= 0;
        }
    }

    boolean isOngoing() {
        return state == TransactionState.TRANSACTION_STATE_ONGOING;
    }

    boolean isPrepared() {
        return state == TransactionState.TRANSACTION_STATE_PREPARE_COMMIT
                || state == TransactionState.TRANSACTION_STATE_PREPARE_ABORT;
    }

    boolean isIdle() {
        return !isOngoing() && !isPrepared();
    }

    /** Whether this is the identity that may write now. */
    boolean isCurrent(ProducerIdAndEpoch given) {
        return producer.equals(given) && given.epoch() <= ProducerIdAndEpoch.EPOCH_MAX;
    }

    /** Returns the state with these partitions in the open transaction, which begins now if there is none. */
    IdState adding(Collection<PartitionId> partitions, boolean byWrite, long nowMillis) {
        Transaction open = isOngoing() ? current : new Transaction(nowMillis, List.of(), false);
        Set<PartitionId> all = new TreeSet<>(open.partitions());
        all.addAll(partitions);
        Transaction grown = new Transaction(open.startMillis(), List.copyOf(all), open.addedByWrite() || byWrite);
        return new IdState(
                TransactionState.TRANSACTION_STATE_ONGOING,
                producer,
                null,
                timeoutMillis,
                nowMillis,
                grown,
                decision,
                uncleanEpoch);
    }

    /** Returns the Prepare state for this outcome. A fenced instance loses the right to its next epoch (T5). */
    IdState prepared(Decision outcome, long nowMillis) {
        boolean mayContinue = outcome.raisedEpoch() && outcome.cause() != EndCause.END_CAUSE_FENCED;
        return new IdState(
                outcome.commit()
                        ? TransactionState.TRANSACTION_STATE_PREPARE_COMMIT
                        : TransactionState.TRANSACTION_STATE_PREPARE_ABORT,
                outcome.next(),
                mayContinue ? outcome.writer() : null,
                timeoutMillis,
                nowMillis,
                current,
                outcome,
                uncleanEpoch);
    }

    /** Returns the Complete state that follows this Prepare state. */
    IdState completed() {
        return new IdState(
                state == TransactionState.TRANSACTION_STATE_PREPARE_COMMIT
                        ? TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT
                        : TransactionState.TRANSACTION_STATE_COMPLETE_ABORT,
                producer,
                previous,
                timeoutMillis,
                updatedMillis,
                new Transaction(current.startMillis(), List.of(), false),
                decision,
                uncleanEpoch);
    }

    IdState withUncleanEpoch(int epoch) {
        return new IdState(state, producer, previous, timeoutMillis, updatedMillis, current, decision, epoch);
    }
}
