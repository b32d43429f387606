// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.Chunk;
import org.jspecify.annotations.Nullable;

/**
 * One batch to be appended. *Immutable*, but for the chunk that it carries.
 *
 * @param chunk a batch that passed {@code BatchCheck.checkProduced}; whoever takes the append takes over one reference, and gives it back if it
 *     refuses
 * @param leaderEpoch that the producer believes in, or {@link #ANY_EPOCH}
 * @param deadlineNanos on the clock of {@link System#nanoTime()}; before it an append may be refused as late, after it the answer is INDETERMINATE
 * @param resumesSequence whether a producer that the partition does not know may begin at this batch's sequence; the caller has established that the
 *     producer is not new and has no earlier batch outstanding (P40)
 * @param coordinatorCheck not null exactly if a client's batch is transactional (T10)
 * @param expectedEndOffset the offset that the batch must get, or {@link #ANY_OFFSET} (T25)
 */
public record Append(
        Chunk chunk,
        AckLevel acks,
        int leaderEpoch,
        long deadlineNanos,
        AppendCompletion completion,
        boolean resumesSequence,
        @Nullable CoordinatorCheck coordinatorCheck,
        long expectedEndOffset) {
    /** The append has no condition. */
    public static final long ANY_OFFSET = -1;

    /** Epochs begin at 1. */
    public static final int ANY_EPOCH = 0;

    public Append(
            Chunk chunk,
            AckLevel acks,
            int leaderEpoch,
            long deadlineNanos,
            AppendCompletion completion,
            boolean resumesSequence) {
        this(chunk, acks, leaderEpoch, deadlineNanos, completion, resumesSequence, null, ANY_OFFSET);
    }

    public Append(Chunk chunk, AckLevel acks, int leaderEpoch, long deadlineNanos, AppendCompletion completion) {
        this(chunk, acks, leaderEpoch, deadlineNanos, completion, false);
    }

    /** Refuses: gives the chunk back and answers that nothing was applied. */
    public void reject(RejectReason reason, String message) {
        reject(new AppendResult.Rejected(reason, message));
    }

    /** The same with all that is known of it. */
    public void reject(AppendResult.Rejected why) {
        chunk.release();
        completion.onResult(why);
    }
}
