// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.record.BatchHeader;
import io.varve.storage.Arrivals;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The local log of a tiered partition, as its {@link RemoteLog} sees it in one leader epoch. No method blocks. A future may complete on any
 * thread, and fails with a {@link io.varve.storage.LogException}: CLOSED once the epoch has ended, and OUT_OF_RANGE below the local start.
 * <i>Thread-safe.</i>
 */
public interface LocalLog {
    /** The result of {@link #crcBefore} for a batch that compaction may have rewritten. */
    long NOT_COMPARABLE = -2;

    /** The {@link #pinnedOffset} of a log without a pin. */
    long NOT_PINNED = Long.MAX_VALUE;

    /** Whether every replica has the same bytes for this batch. Each replica compacts on its own, and a topic may have been compacted earlier. */
    static boolean isComparable(ByteBuffer batches, int at) {
        return BatchHeader.recordCount(batches, at) > BatchHeader.lastOffsetDelta(batches, at)
                && !BatchHeader.hasDeleteHorizon(batches, at);
    }

    LogId id();

    /** Returns the partition's name for messages, such as {@code orders-3}. */
    String name();

    int leaderEpoch();

    WriteMode mode();

    /** Returns the current tiering settings. Their generation is constant. */
    TierSettings tiering();

    /** Returns the current settings, with the compaction and the total retention, which is unlimited during a hold. */
    LogSettings settings();

    RetentionHold hold();

    /** Returns the local start, which may be inside a batch. */
    long startOffset();

    /** Returns the end of the written records. */
    long endOffset();

    /** Returns the last stable offset, or -1 unless the replica leads, has established its high watermark (P17) and has its lease (O7). */
    long stableOffset();

    /** Returns the leader epochs, oldest first. The first may begin below the local start, and the last may have no records. */
    List<EpochEntry> epochs();

    /** Returns when the batches arrived (K11). */
    default Arrivals arrivals() {
        return Arrivals.BY_TIMESTAMPS;
    }

    long sizeBytes();

    /** See {@link io.varve.storage.PartitionLog#tombstoneHorizon}. */
    long tombstoneHorizon();

    /** See {@link io.varve.storage.PartitionLog#compactedEndOffset}. */
    long compactedEndOffset();

    /** See {@link io.varve.storage.PartitionLog#sizeBytesFrom}. */
    long bytesFrom(long offset);

    /** See {@link io.varve.storage.PartitionLog#minSizeBytesFrom}. */
    long minBytesFrom(long offset);

    /**
     * Reads the batches from the one that has {@code offset} on, below the last stable offset (O3): at most {@code maxBytes}, and at most to the
     * end of a segment, but at least one batch if there is any. The block lists exactly the aborted transactions that have records or their marker in it, by first offset. Every
     * other transaction with records in it is committed.
     */
    CompletableFuture<RemoteLog.Block> read(long offset, int maxBytes);

    /** Returns the unsigned CRC of the batch that ends at {@code endOffset}, committed or not, -1 if no batch ends there, or {@link #NOT_COMPARABLE} (O4). */
    CompletableFuture<Long> crcBefore(long endOffset);

    /** Returns the transactions that have no marker in the log, committed or not (O5). */
    CompletableFuture<List<OpenTransactions.Open>> openTransactions();

    /** Returns the encoded producer state as of {@code endOffset}, which must be within the log (O5). It may replay the whole log. */
    CompletableFuture<ByteBuffer> producersAt(long endOffset, int bytesMax);

    /** Delays trims and the compaction of later records for this long, or with 0 no longer (O28). It has no effect without a {@link #stableOffset}. */
    void pin(int millis);

    /** Returns an offset that no compaction has passed, or {@link #NOT_PINNED}. */
    long pinnedOffset();
}
