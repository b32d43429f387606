// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import io.varve.mqttcoordinator.route.DataPartition;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The data partitions that this node leads. Methods are called on the cores' loop and must not block. Callbacks run once, on any thread. Each method
 * acts only if this node leads the partition in the given leader epoch, and reports a failure, at the latest, when that leadership ends.
 */
public interface DataLogs {
    /** Each offset includes every append whose outcome has been reported. */
    record Positions(long logStartOffset, long lastStableOffset, long highWatermark, long logEndOffset) {}

    /** Receives the outcome of an append. */
    interface Appending {
        void onAppended(long baseOffset);

        /** The topic will never accept this batch, for example because it is too large. */
        void onRefused(String why);

        /** The append has failed and may be retried. The batch is below the log end offset, or never will be. */
        void onFailed(String why);
    }

    /** Returns null if this node is not the leader, or if its high watermark may still be lower than that of the previous leader. */
    @Nullable
    Positions positions(DataPartition partition, int leaderEpoch);

    /** Returns the size of the largest batch that a topic accepts. Unlike the other methods, it answers on every node. */
    int maxBatchBytes(UUID topicId);

    /** Appends one uncompressed batch with acks=all. */
    void append(DataPartition partition, int leaderEpoch, ByteBuffer batch, Appending appending);

    /**
     * Reads about 256 KiB of whole batches, beginning with the one that contains the offset, and waits if there is none yet. It fails if the offset
     * is below the log start offset.
     *
     * @param stable whether to stop at the last stable offset and leave out aborted transactions; otherwise it stops at the high watermark
     * @param parser runs off the loop, once; it receives a heap buffer that it may keep
     * @param done receives null if the read has failed
     * @return makes the read fail unless it has its batches
     */
    Runnable read(
            DataPartition partition,
            int leaderEpoch,
            long offset,
            boolean stable,
            Parser parser,
            Consumer<@Nullable Page> done);

    /** Tells the operator that no subscriber receives these offsets, because their batch cannot be read. */
    default void skipped(DataPartition partition, long firstOffset, long lastOffset, String why) {}

    /** Turns batches into a page. */
    interface Parser {
        /** @param endOffset the offset after the batches, including those that were left out; it is above the offset that was asked for */
        Page parse(ByteBuffer batches, long endOffset);
    }
}
