// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;

/**
 * Where a log begins and ends, and what the checkpoint file says of that. Invariant (I10): start <= segmentFlushedEnd <= flushedEnd <= writtenEnd <=
 * stagedEnd.
 *
 * <p>Anybody may look, without a lock, and see one of them changed and the next one not yet. So the order of writes matters: what rises does so from the
 * staged end down, what falls from the start up.
 *
 * <p>{@link #staged} and {@link #raiseHighWatermark} are for the loop, all other changes for the log's I/O task: the loop waits while that cuts, resets or
 * reopens the log.
 */
final class LogOffsets {
    private static final long NO_RESET = -1;

    private final LogHome home;
    private volatile long start;
    /** What the checkpoint file is known to say of the start; never above it, but while the log is reset. */
    private volatile long durableStart;
    /** What the log's own files have on disk. */
    private volatile long segmentFlushedEnd;
    /** What is on disk, be it in the directory's journal. */
    private volatile long flushedEnd;

    private volatile long writtenEnd;
    private volatile long stagedEnd;
    private volatile long highWatermark;
    /** Where the log begins anew, from before its files go until it is empty there; negative at all other times. */
    private volatile long resetOffset = NO_RESET;

    private volatile int truncationStamp;

    LogOffsets(LogHome home) {
        this.home = home;
    }

    long start() {
        return start;
    }

    long durableStart() {
        return durableStart;
    }

    long segmentFlushedEnd() {
        return segmentFlushedEnd;
    }

    long flushedEnd() {
        return flushedEnd;
    }

    long writtenEnd() {
        return writtenEnd;
    }

    long stagedEnd() {
        return stagedEnd;
    }

    long highWatermark() {
        return highWatermark;
    }

    /** Odd while files are shortened: a reader that saw wrong bytes and another number looks again. */
    int truncationStamp() {
        return truncationStamp;
    }

    /** What the checkpoint file may say: see {@link Checkpoint}. */
    Checkpoint checkpoint() {
        long reset = resetOffset;
        long recoveryPoint = segmentFlushedEnd;
        return reset >= 0
                ? Checkpoint.ofReset(reset)
                : new Checkpoint(Math.min(highWatermark, recoveryPoint), recoveryPoint, start);
    }

    /** What the I/O task has taken over; it may have written that before this is said. */
    void staged(long end) {
        stagedEnd = end;
    }

    void raiseHighWatermark(long to) {
        highWatermark = Math.max(highWatermark, to);
    }

    void written(long end) {
        writtenEnd = Math.max(writtenEnd, end);
    }

    /** All that was written is on disk, the end of it in the journal. */
    void journaled() {
        flushedEnd = writtenEnd;
    }

    /** The log's own files are on disk. */
    void flushed(long end) {
        flushedEnd = end;
        segmentFlushedEnd = end;
    }

    /** Not above what the log's own files have on disk. */
    void setStart(long to) {
        start = to;
    }

    void checkpointStart() throws LogException {
        long checkpointed = start;
        home.checkpoint();
        durableStart = checkpointed;
    }

    /**
     * The log is about to end at {@code end}, and its files at {@code batchStart}: the edge of a batch, which may lie below the log's start. The checkpoint
     * falls first, or recovery would take the shorter log for a damaged one; a full disk leaves everything as it was. Until the shorter files are
     * {@link #flushed}, also if that fails, no later checkpoint says more.
     */
    void beginTruncation(long batchStart, long end) throws LogException {
        long flushed = flushedEnd;
        long committed = highWatermark;
        segmentFlushedEnd = Math.min(flushed, batchStart);
        flushedEnd = Math.min(flushed, end);
        highWatermark = Math.min(committed, end);
        try {
            home.checkpoint();
        } catch (LogException e) {
            flushed(flushed);
            highWatermark = committed;
            throw e;
        }
        truncationStamp++; // before the end falls: who still reads above it looks again
        writtenEnd = end;
        stagedEnd = end;
    }

    /** From here on a restart finishes the reset. A full disk leaves everything as it was; after another failure nobody knows what a restart would find. */
    void beginReset(long offset) throws LogException {
        resetOffset = offset;
        try {
            home.checkpoint();
        } catch (LogException e) {
            if (e.kind() == Kind.DISK_FULL) {
                resetOffset = NO_RESET;
            }
            throw e;
        }
        truncationStamp++;
        move(offset, offset, offset);
    }

    /** Of a cut or a reset, whatever became of it. */
    void endTruncation() {
        truncationStamp++;
    }

    /** The log is empty where its reset led to; only when a checkpoint says so may anything be appended. */
    void completeReset() throws LogException {
        long offset = resetOffset;
        resetOffset = NO_RESET;
        try {
            checkpointStart();
        } catch (LogException e) {
            resetOffset = offset; // reopening finishes it
            throw e;
        }
    }

    void recovered(LogRecovery.Recovered found) {
        move(found.logStartOffset(), found.highWatermark(), found.endOffset());
        durableStart = start;
    }

    /** All at once, but for who looks in between. */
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
