// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.v1.Error;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an open core reports for metrics, {@code describe} and {@code why}. <i>Immutable.</i>
 *
 * @param firstUnfinishedOffset equal to {@code endOffset} if everything that was read is done
 * @param endOffset the offset after the last record that was read
 * @param oldestLocks at most 10, in the order in which they expire
 * @param stall why waiting workers get nothing, although there may be records
 * @param error the failure of the latest open, write, read or dead-letter copy, until one succeeds
 */
public record QueueStatus(
        long firstUnfinishedOffset,
        long endOffset,
        int workers,
        Counts records,
        Totals totals,
        List<Lock> oldestLocks,
        Stall stall,
        @Nullable Error error) {
    /**
     * The unfinished records that were read.
     *
     * @param blocked records that are due, but wait for an earlier record of their key
     */
    public record Counts(long available, long acquired, long delayed, long blocked, long dead) {}

    /**
     * @param discarded since the queue was created or reset, like {@code expired}
     * @param deliveries since this core opened, like {@code expiredLocks}
     */
    public record Totals(long discarded, long expired, long deliveries, long expiredLocks) {}

    public record Lock(long firstOffset, long lastOffset, int deliveryCount, long remainingMillis) {}

    /** @param keyOffset at a bound of an ordered queue, the first unfinished record of the key that holds back the most; otherwise -1 */
    public record Stall(Cause cause, long keyOffset) {}

    public enum Cause {
        NONE,
        OPENING,
        /** {@link QueueSettings#maxLocks} is reached. */
        LOCK_LIMIT,
        /** {@link QueueSettings#maxPending} is reached. */
        PENDING_LIMIT,
        /** The node's {@link PendingBudget} is used up. */
        NODE_LIMIT
    }
}
