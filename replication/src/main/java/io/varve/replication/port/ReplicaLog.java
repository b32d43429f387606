// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.loop.Ages;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica's interface to its log. No method blocks. A completion is never called during the call that requested it;
 * it runs later on the loop, as a separate event. A replica requests one change at a time, and stages nothing while a
 * change is in flight. <i>Confined to the replica's loop.</i>
 */
public interface ReplicaLog {
    /** Returns the first offset on this node, which is the local start of a tiered partition. */
    long logStartOffset();

    /** Returns whether the records below {@link #logStartOffset()} can be in an object store. {@link #retain} then applies local retention (O6). */
    default boolean spansStore() {
        return false;
    }

    /**
     * Returns a log start offset that is known to survive a power loss (P45). It is at most {@link #logStartOffset()}.
     */
    long durableStartOffset();

    /** Returns the offset at which the next batch must begin. */
    long stagedEndOffset();

    /** Returns the offset below which all records have been handed to the kernel. */
    long writtenEndOffset();

    /** Returns the offset below which all records are on disk. */
    long flushedEndOffset();

    /** Returns the number of staged bytes that are still waiting for the disk. */
    long stagedBytes();

    /** Returns the size of the log's segments. */
    long sizeBytes();

    /** Returns the leader epochs up to {@link #stagedEndOffset()}, oldest first. */
    List<EpochEntry> epochChain();

    /**
     * Returns the offset below which tombstones may have been removed. A follower whose log ends below it may have
     * missed deletions.
     */
    long tombstoneHorizon();

    /** Returns whether the log has failed. It then accepts no appends until it is reopened. */
    boolean failed();

    /** Returns the known holes in offset order (H1). */
    default List<Hole> holes() {
        return List.of();
    }

    /** Returns when the batches arrived, up to the log end offset if the time is known (K13). */
    default Arrivals arrivals() {
        return Arrivals.NONE;
    }

    /** See {@link io.varve.storage.LogArrivals#adoptions}. */
    default int adoptions() {
        return 0;
    }

    /** See {@link io.varve.storage.LogArrivals#adopt}. */
    default void adopt(int leaderEpoch, Arrivals arrivals) {}

    // ---- appends

    /** Starts a leader epoch. The entry is durable before any batch of the epoch is reported as written. */
    void assignEpoch(int leaderEpoch, long startOffset);

    /**
     * Queues a chunk whose offset and epoch are assigned, and consumes one reference of it. Returns false, and keeps
     * nothing, if the log has failed.
     */
    boolean stage(Chunk chunk);

    /** Sets the high watermark for the next checkpoint. It is never above the written end offset. */
    void checkpointHighWatermark(long highWatermark);

    // ---- reads

    /**
     * Returns the cached chunk that contains {@code offset}, or null if it is not in memory. The chunk is borrowed: the
     * caller gets no reference of its own.
     */
    @Nullable
    Chunk tail(long offset);

    /**
     * Reads whole written batches from disk, starting with the one that contains {@code offset}. It reads at least one
     * batch if there is any.
     */
    void read(long offset, int maxBytes, ReadCompletion completion);

    /** Receives the result of a read. Exactly one of the methods is called, once. */
    interface ReadCompletion {
        /** Delivers the chunks, which the receiver must release. The list is empty if the offset is not written yet. */
        void read(List<Chunk> chunks);

        /** Reports a failed read. If the bytes are corrupt, the log reports the hole itself (P34). */
        void failed();
    }

    /**
     * Finds the point from which a follower can be rebuilt: the base offset of the batch that contains {@code offset},
     * or the log start offset if that is higher, and the producer state as of that batch (P41).
     */
    void startingPoint(long offset, StartCompletion completion);

    /** Receives a starting point. Exactly one of the methods is called, once. */
    interface StartCompletion {
        /**
         * Delivers the starting point.
         *
         * @param producers a read-only buffer in the format of {@link ProducerStates#encode}
         * @param complete false if this log is the only copy and the snapshot at its start is damaged, so that
         *     {@code producers} lacks the deleted batches (P34)
         */
        void found(long offset, ByteBuffer producers, boolean complete);

        /**
         * Reports a failed lookup.
         *
         * @param damaged whether the lookup failed because the bytes are corrupt (P34)
         */
        void failed(boolean damaged);
    }

    // ---- changes

    /**
     * Removes all records from {@code offset} on, and the epochs that start at or above it (P10). No chunk may be
     * staged.
     */
    void truncateTo(long offset, Done done);

    /**
     * Deletes all records and continues with an empty log at {@code offset} (P8). No chunk may be staged. If it fails before it has stored
     * the producer state, the log is reopened at offset 0 (P41).
     *
     * @param producers the encoded producer state as of {@code offset}, or null if that is empty
     * @param keepsOld whether records from {@code offset} on are kept as a donor until the replica is in sync again (H10)
     */
    void resetTo(long offset, @Nullable ByteBuffer producers, boolean keepsOld, Done done);

    /**
     * Advances the log start offset to the lower of {@code offset} and {@code highWatermark}; it never moves back
     * (P37). The producer state as of the new start is stored first, because it cannot be rebuilt from deleted records
     * (P41). Chunks may be staged during this change, but no truncation may be requested.
     *
     * @param durably whether the new start must be on disk at completion; otherwise a crash may revert it
     */
    void moveStart(long offset, long highWatermark, boolean durably, Done done);

    /** Advances the log start offset as {@link #moveStart} does, as far as the topic's retention allows. */
    void retain(Ages ages, long highWatermark, Done done);

    /** Stores the current log start offset on disk (P45). */
    void checkpointStart(Done done);

    /** Durably stores the producer state of an empty log, as of its start offset. */
    void keepProducers(ByteBuffer encoded, Done done);

    /**
     * Rebuilds the producer state from the written log (P41). The producers count as last seen at the time of the
     * replay. No chunk may be staged.
     */
    void replayProducers(ProducersDone done);

    /** Recovers a failed log in place, keeping at least everything that was reported as written. */
    void reopen(Done done);

    /** Receives the result of a change. Exactly one of the methods is called, once. */
    interface Done {
        /**
         * Reports success.
         *
         * @param offset the log end offset, at which staging continues, or the log start offset if the change was to
         *     move it
         */
        void done(long offset);

        void failed(LogException.Kind kind, String detail);
    }

    /** Receives the result of a replay. Exactly one of the methods is called, once. */
    interface ProducersDone {
        /** Delivers the producer state, which the receiver then owns. */
        void replayed(ProducerStates states);

        void failed(LogException.Kind kind, String detail);
    }
}
