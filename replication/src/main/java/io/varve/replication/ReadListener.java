// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.util.function.IntPredicate;

/**
 * Receives what a {@link PartitionReader} reads, in order. Unless a method says otherwise, it is called on the
 * partition's loop. An implementation must only enqueue work: it must not block, throw or serialize a message.
 */
public interface ReadListener {
    /** Returns whether the node itself waits for this reader, whose file reads must then not queue behind those of consumers. */
    default boolean isUrgent() {
        return false;
    }

    /**
     * Returns how many bytes the reader may read now. It gets at least one batch for any positive number, and after 0 it pauses until
     * {@link PartitionReader#resume}. Called directly before each read, on the thread that reads.
     */
    default int permit(int wantedBytes) {
        return wantedBytes;
    }

    /** Called when the object store keeps the reader waiting. It should lose any turn that a resume gave it, and will ask for a permit again (O10). */
    default void onStoreWait() {}

    /** Reports the {@link Delivery#memoryBytes} of a permitted read, directly after it and on the same thread. */
    default void onRead(int memoryBytes) {}

    /** Delivers batches. The listener owns the delivery's buffer and must release it even if it no longer needs it. */
    void onDelivery(Delivery delivery);

    /** Reports offsets that have changed without a delivery, because the reader is paused or has nothing to read. */
    default void onOffsets(long highWatermark, long lastStableOffset, long logStartOffset) {}

    /**
     * Called when the reader has ended because the log was truncated: the records before its offset are no longer the
     * ones that the consumer read (P32).
     *
     * @param endOffset the highest offset up to which the log may still match what was read
     * @param previousEpoch the leader epoch of the record before that offset; 0 for none
     */
    default void onTruncated(long endOffset, int previousEpoch, String message) {
        onEnd(RejectReason.LOG_TRUNCATED, message);
    }

    /** Called when the reader has ended by itself. No call follows. It is not called for a reader that was closed. */
    void onEnd(RejectReason reason, String message);

    /**
     * Lets the listener send its consumer to a follower (P56). A leader calls it before each read, with an offset that it has validated.
     *
     * @param canServe tests whether a node is an in-sync follower that is connected and has reached the offset
     * @return the follower, which ends the reader without another call, or 0 to read on
     */
    default int redirect(long offset, IntPredicate canServe) {
        return 0;
    }
}
