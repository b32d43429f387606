// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.record.BatchKeys;
import io.varve.storage.Chunk;
import org.jspecify.annotations.Nullable;

/**
 * A request to append one batch. <i>Immutable</i>, except for its chunk.
 *
 * @param chunk a batch that has passed {@code BatchCheck.checkProduced}; the receiver owns one reference, and releases it if it rejects the
 *     append
 * @param leaderEpoch the leader epoch that the producer knows, or {@link #ANY_EPOCH}
 * @param deadlineNanos on the clock of {@link System#nanoTime()}; when it passes, the batch is rejected if it has no offset yet, and
 *     otherwise its result is indeterminate
 * @param resumesSequence whether a producer that the partition does not know may begin at this batch's sequence; the caller has established
 *     that the producer is not new and has no earlier batch outstanding (P40)
 * @param coordinatorCheck not null exactly if a client's batch is transactional (T10)
 * @param expectedEndOffset the offset that the batch must get, or {@link #ANY_OFFSET} (T25)
 * @param keys null unless the topic has {@code key.conditions} and the batch's keys were read (T33)
 */
public record Append(
        Chunk chunk,
        AckLevel acks,
        int leaderEpoch,
        long deadlineNanos,
        AppendCompletion completion,
        boolean resumesSequence,
        @Nullable CoordinatorCheck coordinatorCheck,
        long expectedEndOffset,
        @Nullable BatchKeys keys) {
    /** The append has no condition. */
    public static final long ANY_OFFSET = -1;

    /** Skips the check of the leader epoch. Real epochs begin at 1. */
    public static final int ANY_EPOCH = 0;

    public Append(
            Chunk chunk,
            AckLevel acks,
            int leaderEpoch,
            long deadlineNanos,
            AppendCompletion completion,
            boolean resumesSequence,
            @Nullable CoordinatorCheck coordinatorCheck,
            long expectedEndOffset) {
        this(
                chunk,
                acks,
                leaderEpoch,
                deadlineNanos,
                completion,
                resumesSequence,
                coordinatorCheck,
                expectedEndOffset,
                null);
    }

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

    public Append withKeys(@Nullable BatchKeys read) {
        return new Append(
                chunk,
                acks,
                leaderEpoch,
                deadlineNanos,
                completion,
                resumesSequence,
                coordinatorCheck,
                expectedEndOffset,
                read);
    }

    /** Releases the chunk, and reports that nothing was appended. */
    public void reject(RejectReason reason, String message) {
        reject(new AppendResult.Rejected(reason, message));
    }

    /** As {@link #reject(RejectReason, String)}, with a prepared result. */
    public void reject(AppendResult.Rejected why) {
        chunk.release();
        completion.onResult(why);
    }
}
