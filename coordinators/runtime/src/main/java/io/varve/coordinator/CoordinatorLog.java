// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import java.nio.ByteBuffer;

/**
 * The log of one shard: a partition of the internal topic that this node leads. No method blocks. Callbacks may run on any thread, even before the call
 * returns. *Thread-safe.*
 */
public interface CoordinatorLog {
    /** Receives a log's batches in offset order. */
    interface Loading {
        /**
         * Receives one or more whole batches, in a heap buffer that now belongs to the receiver.
         *
         * @param done the receiver runs it when it has processed the batches, which lets the log read further
         */
        void onBatches(ByteBuffer run, Runnable done);

        /** The read has failed, and no more batches follow. */
        void onFailed(String why);
    }

    /** Receives the outcome of an append. Exactly one method is called. */
    interface Appending {
        /** The batches are committed from this offset on, with the topic's durability. */
        void onAppended(long baseOffset);

        /** No batch is in the log or ever will be. */
        void onRefused(String why);

        /** Each batch may or may not be in the log. */
        void onUnknown(String why);
    }

    /** Returns the size of the largest batch that {@link #append} accepts. */
    int maxBatchBytes();

    /** Returns the log start offset. */
    long startOffset();

    /** Returns the log end offset, which includes records that are not committed yet. */
    long endOffset();

    /** Reads from the log start offset, delivering batches as they are committed, until the caller closes the returned handle. */
    AutoCloseable load(int epoch, Loading loading);

    /**
     * Appends one or more batches, which lie back to back in the buffer, if this node still leads in this epoch. All are refused or none (T21). The log
     * takes the buffer. There is no timeout.
     */
    void append(int epoch, ByteBuffer batches, Appending appending);
}
