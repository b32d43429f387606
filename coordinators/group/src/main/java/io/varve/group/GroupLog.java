// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.nio.ByteBuffer;

/**
 * One partition of the internal topic, led by this node. Never blocks; what is asked for is answered once, on any thread, also before the call returns.
 * *Thread-safe.*
 */
public interface GroupLog {
    /** Hears a log from its start on. */
    interface Loading {
        /**
         * Whole batches, one after another.
         *
         * @param done to be run when the buffer is not needed any more; then more comes
         */
        void onBatches(ByteBuffer run, Runnable done);

        /** Nothing more comes, although the end was not reached. */
        void onFailed(String why);
    }

    /** Hears what became of a batch. */
    interface Appending {
        void onAppended(long baseOffset);

        /** It is not in the log, and never will be. */
        void onRefused(String why);

        /** It may be there or not. */
        void onUnknown(String why);
    }

    int maxBatchBytes();

    /** Of the first record that there may be. */
    long startOffset();

    /** The offset after the last record that this node has, committed or not. */
    long endOffset();

    /** Reads from the log's start on, as it is committed. Closing the answer ends it. */
    AutoCloseable load(int epoch, Loading loading);

    /** The batch is committed when it is answered, and on as many disks as the topic wants. */
    void append(int epoch, ByteBuffer batch, Appending appending);
}
