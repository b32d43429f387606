// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.Chunk;
import java.util.List;

/**
 * A request to append batches of another log to a mirror, at their own offsets and with acks=all (X5). The leader stages all or none. The caller
 * must bound its uncommitted bytes, because the leader's backpressure does not apply. <i>Immutable</i>, except for its chunks.
 *
 * @param chunks the batches of a {@code BatchCopy}, at least one; the receiver owns one reference of each
 * @param leaderEpoch the local leader epoch in which the caller read the log end offset
 * @param deadlineNanos as in {@link Append}
 * @param completion gets one result for all batches; OFFSET_MISMATCH if the first one does not begin at the log end offset
 */
public record CopyAppend(List<Chunk> chunks, int leaderEpoch, long deadlineNanos, AppendCompletion completion) {
    public CopyAppend {
        chunks = List.copyOf(chunks);
    }

    /** Releases the chunks, and reports that nothing was appended. */
    public void reject(AppendResult.Rejected why) {
        chunks.forEach(Chunk::release);
        completion.onResult(why);
    }
}
