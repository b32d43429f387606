// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.loop.Ages;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition on this node's disk. Its methods fall into three groups.
 *
 * <ul>
 *   <li><b>Loop side.</b> Only the loop that owns the partition may call {@link #stage}, {@link #assignEpoch} and
 *       {@link #stagedEndOffset}. They never block.
 *   <li><b>Cold side.</b> Reads block on file I/O, so any thread except a loop may call them. They may run while the
 *       log is written, rolled, truncated or cleaned.
 *   <li><b>Changes.</b> These methods return a future. They run on the I/O pool in call order, serialized with the
 *       log's writes, and complete there. A failed change completes with a {@link LogException}.
 * </ul>
 *
 * <p>The log checks that {@code logStartOffset <= flushedEndOffset <= writtenEndOffset <= stagedEndOffset} and that
 * offsets are dense (I9).
 *
 * <p><i>Thread-safe</i>, except for the loop side.
 */
public interface PartitionLog {
    LogId id();

    LogSettings settings();

    /** Applies new settings to subsequent writes. The durability must not change. */
    void configure(LogSettings settings);

    /** Sets the listener. Earlier progress is not replayed, so read the offsets after this call. */
    void attach(LogListener listener);

    // ---- loop side

    /**
     * Queues one batch for writing. It always consumes one reference of {@code chunk}. The log reads the bytes until it
     * has reported progress past them, and they must not change after this call.
     *
     * @param chunk a batch whose base offset is {@link #stagedEndOffset()} and whose leader epoch is the current one or
     *     higher; a higher epoch starts at the base offset
     * @return false if the log has failed, is damaged or is closed; the chunk is then released and never written
     * @throws IllegalStateException if the base offset or the leader epoch is wrong
     */
    boolean stage(Chunk chunk);

    /**
     * Starts a leader epoch at {@code startOffset}, which must be {@link #stagedEndOffset()}. The entry is durable
     * before any batch of the epoch is written. Epochs only increase (I8), and assigning the current epoch again has no
     * effect.
     */
    void assignEpoch(int leaderEpoch, long startOffset);

    /** Returns the offset at which the next staged chunk must begin. */
    long stagedEndOffset();

    /**
     * Returns the staged bytes that are not yet written or, with durability {@code flushed}, not yet flushed.
     * Backpressure is based on this number. Any thread may call it.
     */
    long stagedBytes();

    // ---- positions, any thread, never blocking

    /**
     * Returns the offset above which compaction has removed no tombstone, either here or in the log that this one was
     * copied from. A follower whose log ends below it may have missed a deletion, so it must be reset.
     */
    long tombstoneHorizon();

    /** Returns the offset below which this replica has compacted the log. No aborted record is left there (T19). */
    long compactedEndOffset();

    /** Returns the first offset that this log serves. A tiered partition may have earlier records in the object store. */
    long logStartOffset();

    /**
     * Returns the first offset that can be read from this node's segments. It is another name for {@link #logStartOffset()}, for code that
     * must tell it from the first offset that a client of a tiered partition can read.
     */
    default long localStartOffset() {
        return logStartOffset();
    }

    /** Returns a log start offset that is known to survive a power loss. It is at most {@link #logStartOffset()}. */
    long durableStartOffset();

    /** Returns the offset below which all records have been handed to the kernel. */
    long writtenEndOffset();

    /** Returns the offset below which all records are on disk. */
    long flushedEndOffset();

    /** Returns the total size of the segments. */
    long sizeBytes();

    /**
     * Returns the approximate size of the written batches from {@code offset} on. It reads no file: the result is exact where a recent read has
     * ended, and elsewhere the position in the segment is interpolated.
     */
    long sizeBytesFrom(long offset);

    /** Returns a lower bound for the size of the written batches from {@code offset} on: that of the segments that begin there or later. */
    long minSizeBytesFrom(long offset);

    /** Returns the size of the segments that a log start at {@code offset} would delete: those that end there or earlier. It reads no file. */
    long sizeBytesBefore(long offset);

    /** Returns the number of segments. */
    int segmentCount();

    /**
     * Returns the leader epochs up to {@link #stagedEndOffset}, oldest first. Epochs without records are omitted,
     * except for the last. The list is immutable and is not copied, so it is cheap enough to get for every append.
     */
    List<EpochEntry> epochChain();

    /**
     * Returns the leader epoch of the record at {@code offset}. That is the last epoch for an offset at or beyond the
     * end, and 0 for an offset below the first epoch.
     */
    int epochAt(long offset);

    /** Returns the newest leader epoch, or 0 if there is none. */
    int lastEpoch();

    /**
     * Returns the damage that took the log out of service, if any: recovery found that it may have lost its end
     * (H9) or its leader epochs, or {@link #markDamaged} was called, possibly before a restart. A damaged log accepts no appends
     * and fails every read with DAMAGED.
     */
    Optional<Damage> damage();

    /** Returns the known holes in offset order. The log stays in service, and a read fails with DAMAGED only at a hole (H1). */
    List<Hole> holes();

    LogRepair repair();

    /** Returns the failure because of which the log refuses {@link #stage}, if any. {@link #reopen()} clears it. */
    Optional<LogException> failure();

    /** Sets the high watermark that the next {@link DataDirectory#checkpoint()} writes. Only a truncation lowers it. */
    void checkpointHighWatermark(long highWatermark);

    /**
     * Returns the last high watermark that was set. Initially it is the checkpointed one, or the log start offset if
     * there is no checkpoint.
     */
    long highWatermarkCheckpoint();

    // ---- cold side

    /**
     * Reads whole batches, starting with the one that contains {@code offset}, which may begin below it. It returns as
     * many batches as fit into {@code maxBytes} and end at or below {@code endOffsetExclusive}; the first batch is
     * returned even if it is larger. The CRC, offsets and epoch of every batch are verified.
     *
     * @return a new buffer from the allocator, which the caller owns; it is empty if {@code offset} is at or beyond
     *     {@code endOffsetExclusive}
     * @throws LogException OUT_OF_RANGE if {@code offset} is below {@link #localStartOffset()} or above
     *     {@link #writtenEndOffset()}; otherwise DAMAGED, IO or CLOSED
     */
    default ByteBuf read(long offset, int maxBytes, long endOffsetExclusive, ByteBufAllocator allocator)
            throws LogException {
        return read(offset, maxBytes, endOffsetExclusive, allocator, ReadCache.NONE);
    }

    /**
     * Reads in the same way, but shares verified batches with other readers through {@code cache}. It may return fewer batches than would
     * fit, and the caller must not change their bytes.
     */
    ByteBuf read(long offset, int maxBytes, long endOffsetExclusive, ByteBufAllocator allocator, ReadCache cache)
            throws LogException;

    /**
     * Returns the first record between the log start offset and {@code endOffset} whose timestamp is
     * {@code timestampMillis} or later. The log's timestamps need not be in order.
     */
    Optional<TimestampOffset> offsetForTimestamp(long timestampMillis, long endOffset) throws LogException;

    /**
     * Visits, in order, the header of every written batch that ends above {@code fromOffset}. The producer state is
     * rebuilt from these headers (P41). A control batch is visited whole, after its CRC was checked (T17).
     */
    default void replayBatches(long fromOffset, BatchVisitor visitor) throws LogException {
        replayBatches(fromOffset, Long.MAX_VALUE, visitor);
    }

    /** Visits the headers of the batches that end above {@code fromOffset} and at or below {@code endOffset}. */
    void replayBatches(long fromOffset, long endOffset, BatchVisitor visitor) throws LogException;

    /**
     * The progress of a scrub.
     *
     * @param nextOffset the offset at which the next call should continue
     * @param bytes the number of batch bytes that were read
     * @param repaired the number of damaged indexes that were rebuilt
     * @param damaged the number of holes that were passed
     * @param finished whether the whole log has been checked
     */
    record Scrubbed(long nextOffset, long bytes, int repaired, int damaged, boolean finished) {}

    /**
     * Verifies about {@code maxBytes} of the batches, starting at {@code fromOffset} (0 for the first call).
     * Damaged files that can be derived from the batches are rebuilt. It continues past a hole, of which the listener is notified (H4).
     */
    Scrubbed scrub(long fromOffset, int maxBytes) throws LogException;

    /** Returns the newest intact producer snapshot at or below the log end offset. */
    default Optional<ProducerSnapshot> latestProducerSnapshot() throws LogException {
        return producerSnapshot(Long.MAX_VALUE);
    }

    /** Returns the newest intact producer snapshot at or below both {@code endOffset} and the log end offset. */
    Optional<ProducerSnapshot> producerSnapshot(long endOffset) throws LogException;

    /**
     * Verifies the producer snapshot at the log start offset, which no replay can rebuild (P34, P41).
     *
     * @throws LogException DAMAGED if it cannot be read
     */
    void checkProducersAtStart() throws LogException;

    /**
     * Durably stores the producer state as of {@code endOffset}, and deletes obsolete snapshots. It keeps the newest
     * snapshot at or below the log start offset, from which a replica can be rebuilt, those at the starts to which a
     * crash can revert, one for each {@link LogSettings#snapshotIntervalBytes interval} (H19), the newest one that no
     * truncation can remove, and all later ones. Call it within a {@link #change}.
     */
    void writeProducerSnapshot(long endOffset, ByteBuffer state) throws LogException;

    /** Writes the snapshot without which the log start offset cannot advance to {@code offset}. A small one may use the ballast (H15). */
    void writeStartSnapshot(long offset, ByteBuffer state) throws LogException;

    /**
     * Returns the first committed offset above {@code fromOffset} that lacks a producer snapshot: it lies one
     * {@link LogSettings#snapshotIntervalBytes interval} into a gap of more than two (H19). It reads only indexes.
     */
    OptionalLong missingProducerSnapshot(long fromOffset) throws LogException;

    /** Returns the files in which this log's aborted transactions are stored (T18). */
    AbortedFiles abortedFiles();

    /**
     * Returns the log start offset that retention calls for. It is at least {@link #logStartOffset()}, and retention
     * never deletes records at or above {@code highWatermark} (P37, I25).
     *
     * <p>Time-based retention removes the leading batches whose newest record is older than
     * {@link LogSettings#retentionMillis}, regardless of segment boundaries. A batch without a timestamp expires with
     * the next batch that has one. Size-based retention removes whole segments, but never the active one.
     */
    default long retentionStart(Ages ages, long highWatermark) throws LogException {
        LogSettings limits = settings();
        return retentionStart(ages, highWatermark, limits.retentionBytes(), limits.retentionMillis());
    }

    /** As {@link #retentionStart(Ages, long)}, for other limits than those of the settings. It retains the records from {@code endOffset} on. */
    long retentionStart(Ages ages, long endOffset, long limitBytes, long limitMillis) throws LogException;

    /** Returns when the batches arrived. Once that is {@linkplain LogArrivals#measure measured}, no batch is older than its arrival. */
    LogArrivals arrivals();

    /** Returns whether a pass is due for the segments below {@code stableOffset}. This method may block on file I/O. */
    boolean isCompactionDue(Ages ages, long stableOffset);

    /** Returns the uncompacted bytes of the segments that the next pass would cover, or 0 if none is due. It reads no file. */
    long compactionBacklogBytes(Ages ages, long stableOffset);

    /**
     * Starts a compaction pass if one is due according to {@link LogSettings#compaction} and none is running. The pass
     * covers only sealed segments below the last stable offset. The caller must close it. This method may block on file
     * I/O.
     */
    Optional<CompactionPass> compaction(CompactionRequest request);

    /**
     * Starts a pass for a full disk, if the remaining records of the first segment take at most {@code copyBytesMax} and half of it (H15), and
     * the disk has {@link DataDirectory#limitRewrites room} for them. The caller must close it. This method may block on file I/O.
     */
    Optional<ErasurePass> shrinkFirstSegment(long copyBytesMax) throws LogException;

    /**
     * Starts such a pass whatever its size, once calls have seen deleted records in the first segment for the segment age plus
     * {@code graceNanos} (H23). Only one thread at a time may call it.
     */
    Optional<ErasurePass> eraseDeleted(long monotonicNanos, long graceNanos) throws LogException;

    // ---- changes, serialized with writes

    /**
     * Flushes (fdatasync) everything written so far, for logs with durability {@code written}. It is cheap if there is
     * nothing to flush.
     */
    CompletableFuture<Void> flush();

    /**
     * Runs work that writes or deletes producer snapshots or files of aborted ranges. It sees every earlier change and no later one, so it
     * cannot store a description of records that a truncation has just removed (P41). Appends wait for it, so it must not replay the log.
     * Its failure does not fail the log.
     */
    <T> CompletableFuture<T> change(FileWork<T> work);

    /** As {@link #change}, after a {@link #flush} has succeeded, for files that describe the batches staged so far. */
    <T> CompletableFuture<T> changeAfterFlush(FileWork<T> work);

    /** Starts a new segment, unless the active segment is empty. */
    CompletableFuture<Void> roll();

    /**
     * Removes all records from {@code offset} on, including the whole batch that contains it (P10), along with their
     * index entries, epochs, producer snapshots and files of aborted ranges. The high watermark and the recovery point are lowered durably
     * first. No chunk may be staged. Completes with the new log end offset.
     */
    CompletableFuture<Long> truncateTo(long offset);

    /**
     * Deletes all records and everything derived from them, and sets the log start offset, the log end offset and the
     * high watermark to {@code offset}, which may be any offset (P8). No chunk may be staged. Completes with
     * {@code offset}.
     *
     * <p>A crash or a failure leaves the old log or the new one. If there is a snapshot, it may also leave an empty log at offset 0, so
     * that the log never starts at {@code offset} without its snapshot (P41).
     *
     * @param producerSnapshot the producer state as of {@code offset}, or null if that is empty
     * @param keepsOld whether a log that has records from {@code offset} on is kept as a donor, like a damaged one (H10)
     */
    CompletableFuture<Long> resetTo(long offset, @Nullable ByteBuffer producerSnapshot, boolean keepsOld);

    default CompletableFuture<Long> resetTo(long offset, @Nullable ByteBuffer producerSnapshot) {
        return resetTo(offset, producerSnapshot, false);
    }

    /**
     * Durably advances the log start offset to the lower of {@code offset} and {@code highWatermark}, and deletes the
     * segments below it. The start never moves back (P37). Completes with the new start, which may be inside a batch.
     */
    default CompletableFuture<Long> advanceLogStart(long offset, long highWatermark) {
        return advanceLogStart(() -> offset, highWatermark, true);
    }

    /**
     * As {@link #advanceLogStart(long, long)}, to the offset that {@code preparation} returns. Both are one {@link #change}, so no other one
     * can delete the snapshot that the preparation has stored or found at the new start.
     *
     * @param durably false if the same start would be computed again after a crash. It then becomes durable only with the next checkpoint
     *     or when a segment is deleted
     */
    CompletableFuture<Long> advanceLogStart(FileWork<Long> preparation, long highWatermark, boolean durably);

    /**
     * Performs periodic maintenance. It rolls the active segment if its first record was seen at least
     * {@link LogSettings#segmentAge} ago, and closes the files that have not been read since the previous call.
     *
     * @param monotonicNanos the time from a monotonic clock with any origin
     * @param nowMillis the time since 1970, or 0 if it is unknown, by which the age continues after a restart (H22)
     */
    CompletableFuture<Void> tidy(long monotonicNanos, long nowMillis);

    /** As {@link #tidy(long, long)}, while the time is unknown. */
    default CompletableFuture<Void> tidy(long monotonicNanos) {
        return tidy(monotonicNanos, 0);
    }

    /**
     * Takes the log out of service and durably marks it as damaged (P34), so that it is still marked after a restart.
     * Nothing is truncated, and staged chunks are dropped without notifying the listener. Completes when the marker is
     * durable. The log is out of service even if writing the marker fails.
     */
    CompletableFuture<Void> markDamaged(String detail);

    /**
     * Recovers a failed log in place, keeping at least everything that was reported as written. Completes with the log
     * end offset, at which staging continues. After a failed flush it fails with IO, because only reopening the
     * directory can establish what is on disk (P36).
     */
    CompletableFuture<Long> reopen();
}
