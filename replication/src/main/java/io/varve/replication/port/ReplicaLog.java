// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.port;

import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log as a replica sees it. Nothing here blocks, and no completion is called inside of the call that asked for it: it comes later on the loop, as an
 * event of its own. A replica asks for one change at a time and stages nothing while one is under way. *Confined to the loop.*
 */
public interface ReplicaLog {
    long logStartOffset();

    /** A log start offset that is known to survive a power loss (P45); at most {@link #logStartOffset()}. */
    long durableStartOffset();

    /** Where the next batch must begin. */
    long stagedEndOffset();

    long writtenEndOffset();

    long flushedEndOffset();

    /** Bytes staged and not yet written. */
    long stagedBytes();

    /** The epochs of everything up to {@link #stagedEndOffset()}, oldest first. */
    List<EpochEntry> epochChain();

    /** Tombstones below it may be missing: whoever lacks part of the log below it may have missed what they deleted. */
    long tombstoneHorizon();

    /** Whether it takes nothing until it is reopened. */
    boolean failed();

    // ---- appends

    /** Begins a leader epoch; durable before any batch of it counts as written. */
    void assignEpoch(int leaderEpoch, long startOffset);

    /** Takes over one reference of a chunk with its place assigned; false if the log has failed, then nothing of it is kept. */
    boolean stage(Chunk chunk);

    /** The next checkpoint writes it; never above what is written. */
    void checkpointHighWatermark(long highWatermark);

    // ---- reads

    /** The chunk in memory that holds {@code offset}, borrowed; null if it is only on disk, or nowhere. */
    @Nullable
    Chunk tail(long offset);

    /**
     * Reads whole written batches from the one that holds {@code offset} on, at least one if there is any, from the disk; the answer comes as a later
     * event.
     */
    void read(long offset, int maxBytes, ReadCompletion completion);

    /** Called once. */
    interface ReadCompletion {
        /** The chunks are the receiver's to release; none if nothing is written at that offset yet. */
        void read(List<Chunk> chunks);

        /** @param damaged whether the bytes are there and wrong (P34) */
        void failed(String detail, boolean damaged);
    }

    /**
     * Asks for what another log needs that begins at {@code offset}, or at this log's start if that is above it: where the batch begins that holds it, and
     * the producers as of there (P41). The answer comes as a later event.
     */
    void startingPoint(long offset, StartCompletion completion);

    /** Called once. */
    interface StartCompletion {
        /** @param producers by {@link ProducerStates#encode}, read-only */
        void found(long offset, ByteBuffer producers);

        /** @param damaged whether the bytes are there and wrong (P34) */
        void failed(String detail, boolean damaged);
    }

    // ---- changes

    /** Removes everything from {@code offset} on, the epochs that begin there among it (P10). Nothing is staged when this is called. */
    void truncateTo(long offset, Done done);

    /** Drops everything and begins anew, empty, at {@code offset} (P8). Nothing is staged when this is called. */
    void resetTo(long offset, Done done);

    /**
     * Moves the start to min(offset, highWatermark), never back (P37); before that, the producers as of there are kept, so that they can be told of without
     * the records that go (P41). Others may stage meanwhile, but no truncation is asked for.
     *
     * @param durably whether the start is on disk when this is done; else it may fall back with a crash
     */
    void moveStart(long offset, long highWatermark, boolean durably, Done done);

    /** The same, as far as the topic's retention says. */
    void retain(long nowMillis, long highWatermark, Done done);

    /** Stores the current log start offset on disk (P45). */
    void checkpointStart(Done done);

    /** Durably keeps the producers of a log without records, as of its start. */
    void keepProducers(ByteBuffer encoded, Done done);

    /** What the written log says about its producers (P41), last seen at the time of the replay. Nothing is staged when this is called. */
    void replayProducers(ProducersDone done);

    /** Recovers a failed log in place, and keeps at least what was reported as written. */
    void reopen(Done done);

    /** Hears the end of a change. One of both is called, once. */
    interface Done {
        /** @param offset the log's end, from which staging goes on; or its start, if that was to move */
        void done(long offset);

        void failed(LogException.Kind kind, String detail);
    }

    /** Hears the end of a replay. One of both is called, once. */
    interface ProducersDone {
        /** @param states handed over */
        void replayed(ProducerStates states);

        void failed(LogException.Kind kind, String detail);
    }
}
