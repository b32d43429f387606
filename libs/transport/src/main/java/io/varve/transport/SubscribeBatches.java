// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.varve.proto.v1.Error;
import org.jspecify.annotations.Nullable;

/**
 * One `SubscribeResponse`, its payload outside the heap of protobuf objects. Whoever holds the message owns one
 * reference to {@code batches} (see the package's rules).
 *
 * <p>*Immutable*, but for the buffer's own state.
 *
 * @param error set when the subscription ended
 * @param throttleMs in milliseconds
 * @param batches whole RecordBatches, from reader to writer index; empty when only the numbers changed
 */
public record SubscribeBatches(
        int subscription, @Nullable Error error, Offsets offsets, int leaderEpoch, int throttleMs, ByteBuf batches) {
    /**
     * @param nextOffset where the subscription continues if aborted batches were left out at the end; otherwise 0
     * @param previousEpoch the leader epoch of the last of those batches
     */
    public record Offsets(
            long highWatermark, long lastStableOffset, long logStartOffset, long nextOffset, int previousEpoch) {}

    /** For a response that leaves out no batch at its end. */
    public SubscribeBatches(
            int subscription,
            @Nullable Error error,
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            int leaderEpoch,
            int throttleMs,
            ByteBuf batches) {
        this(
                subscription,
                error,
                new Offsets(highWatermark, lastStableOffset, logStartOffset, 0, 0),
                leaderEpoch,
                throttleMs,
                batches);
    }

    public long highWatermark() {
        return offsets.highWatermark();
    }

    public long lastStableOffset() {
        return offsets.lastStableOffset();
    }

    public long logStartOffset() {
        return offsets.logStartOffset();
    }

    public long nextOffset() {
        return offsets.nextOffset();
    }

    /** Gives up the reference that came with the message. */
    public void release() {
        batches.release();
    }
}
