// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.segment.recovery.LogRecovery;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The start and end offsets of a log, and the checkpoint that is derived from them. Invariant (I10):
 * {@code start <= segmentFlushedEnd <= flushedEnd <= writtenEnd <= stagedEnd}.
 *
 * <p>Any thread may read the offsets without a lock, and may see an update half done. To preserve the invariant, offsets are raised from
 * {@code stagedEnd} down to {@code start}, and lowered in the opposite order.
 *
 * <p>The partition loop calls {@link #staged} and {@link #raiseHighWatermark}. The log's I/O task makes all other changes, and the loop
 * waits while that task truncates, resets or reopens the log.
 */
public final class LogOffsets {
    private static final long NO_RESET = -1;
    private static final long[] NO_STARTS = {};
    /** Each start to which a crash can revert the log keeps a producer snapshot. */
    private static final int OFFERED_STARTS_MAX = 8;

    private final LogHome home;
    private volatile long start;
    /** The log start offset that is known to be in the checkpoint file. It exceeds {@link #start} only during a reset. */
    private volatile long durableStart;
    /** The starts of the last stored checkpoint and of all later ones, since a failed write may have replaced the file. Guarded by this. */
    private long[] offeredStarts = NO_STARTS;
    /** The offset below which all records are flushed in the segments. */
    private volatile long segmentFlushedEnd;
    /** The offset below which all records are flushed, either in the segments or in the journal. */
    private volatile long flushedEnd;

    private volatile long writtenEnd;
    private volatile long stagedEnd;
    private volatile long highWatermark;
    /** The offset at which recovery completes the reset that is in progress, or {@link #NO_RESET}. */
    private volatile long resetOffset = NO_RESET;

    private volatile int truncationStamp;

    LogOffsets(LogHome home) {
        this.home = home;
    }

    public long start() {
        return start;
    }

    public long durableStart() {
        return durableStart;
    }

    long segmentFlushedEnd() {
        return segmentFlushedEnd;
    }

    public long flushedEnd() {
        return flushedEnd;
    }

    public long writtenEnd() {
        return writtenEnd;
    }

    long stagedEnd() {
        return stagedEnd;
    }

    long highWatermark() {
        return highWatermark;
    }

    /**
     * Returns a counter that increases at the beginning and at the end of each truncation or reset, so it is odd during one. A reader that
     * finds invalid bytes retries if the counter is odd or has changed.
     */
    public int truncationStamp() {
        return truncationStamp;
    }

    /** Returns the {@link Checkpoint} that may be stored now. */
    Checkpoint checkpoint() {
        long reset = resetOffset;
        long recoveryPoint = segmentFlushedEnd;
        return reset >= 0
                ? Checkpoint.ofReset(reset)
                : new Checkpoint(Math.min(highWatermark, recoveryPoint), recoveryPoint, offerStart());
    }

    private synchronized long offerStart() {
        long now = start;
        int count = offeredStarts.length;
        if (count == 0 || now != offeredStarts[count - 1]) {
            offeredStarts = Arrays.copyOf(offeredStarts, count + 1);
            offeredStarts[count] = now;
        }
        return now;
    }

    /** Records that the checkpoint file durably has this checkpoint. No later write of that file may have begun. */
    synchronized void stored(Checkpoint checkpoint) {
        if (offeredStarts.length > 1) {
            offeredStarts = new long[] {checkpoint.logStartOffset()};
        }
    }

    /** Whether so many checkpoints have failed that the start must not move before one succeeds. */
    synchronized boolean hasTooManyStarts() {
        return offeredStarts.length >= OFFERED_STARTS_MAX;
    }

    /** Returns the log start offset, and those to which a crash can revert it. */
    synchronized LongStream possibleStarts() {
        return LongStream.concat(LongStream.of(start, durableStart), LongStream.of(offeredStarts));
    }

    /** Records the end of the chunks that were handed to the I/O task, which may already have written them. */
    void staged(long end) {
        stagedEnd = end;
    }

    void raiseHighWatermark(long to) {
        highWatermark = Math.max(highWatermark, to);
    }

    void written(long end) {
        writtenEnd = Math.max(writtenEnd, end);
    }

    /** Records that everything written is durable, the last batches in the journal. */
    void journaled() {
        flushedEnd = writtenEnd;
    }

    /** Records that the segments are flushed up to {@code end}. */
    void flushed(long end) {
        flushedEnd = end;
        segmentFlushedEnd = end;
    }

    /** Sets the log start offset, which must not exceed {@link #segmentFlushedEnd}. */
    void setStart(long to) {
        start = to;
    }

    public void checkpointStart() throws LogException {
        long checkpointed = start;
        home.checkpointChange();
        durableStart = checkpointed;
    }

    /**
     * Begins a truncation after which the log ends at {@code end} and its files end at {@code batchStart}, a batch boundary that may be
     * below the log start offset. The checkpoint is lowered first, because recovery would otherwise consider the shorter log damaged. If
     * the disk is full, nothing changes. No later checkpoint is higher until the truncated files are {@link #flushed}, even if the
     * truncation fails.
     */
    void beginTruncation(long batchStart, long end) throws LogException {
        long flushed = flushedEnd;
        long committed = highWatermark;
        segmentFlushedEnd = Math.min(flushed, batchStart);
        flushedEnd = Math.min(flushed, end);
        highWatermark = Math.min(committed, end);
        try {
            home.checkpointChange();
        } catch (LogException e) {
            flushed(flushed);
            highWatermark = committed;
            throw e;
        }
        truncationStamp++; // before the end is lowered, so that a concurrent read above it is retried
        writtenEnd = end;
        stagedEnd = end;
    }

    /**
     * Begins a reset, which recovery completes at {@code offsetIfInterrupted} from here on. If the disk is full, nothing changes. After
     * any other failure, it is unknown whether the reset was recorded.
     */
    void beginReset(long offset, long offsetIfInterrupted) throws LogException {
        resetOffset = offsetIfInterrupted;
        try {
            home.checkpointChange();
        } catch (LogException e) {
            if (e.kind() == Kind.DISK_FULL) {
                resetOffset = NO_RESET;
            }
            throw e;
        }
        truncationStamp++;
        move(offset, offset, offset);
    }

    boolean isResetting() {
        return resetOffset != NO_RESET;
    }

    /** Ends a truncation or the deletions of a reset, whether or not they succeeded. */
    void endTruncation() {
        truncationStamp++;
    }

    /** Completes a reset with a checkpoint of the empty log. Nothing may be appended before this has succeeded. */
    void completeReset() throws LogException {
        long offset = resetOffset;
        resetOffset = NO_RESET;
        try {
            checkpointStart();
        } catch (LogException e) {
            resetOffset = offset; // reopening completes the reset
            throw e;
        }
    }

    void recovered(LogRecovery.Recovered found) {
        move(found.logStartOffset(), found.highWatermark(), found.endOffset());
        durableStart = start;
    }

    /** Sets all offsets, in an order that preserves the invariant for concurrent readers. */
    private void move(long toStart, long toHighWatermark, long toEnd) {
        if (toStart < start) {
            start = toStart;
            highWatermark = toHighWatermark;
            segmentFlushedEnd = toEnd;
            flushedEnd = toEnd;
            writtenEnd = toEnd;
            stagedEnd = toEnd;
        } else {
            stagedEnd = toEnd;
            writtenEnd = toEnd;
            flushed(toEnd);
            highWatermark = toHighWatermark;
            start = toStart;
        }
    }
}
