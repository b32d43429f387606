// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What changes a log's files other than an append: shortening at either end, beginning anew, and reopening.
 *
 * <p><i>confined to the log's I/O task</i>
 */
final class LogChanges {
    private static final Logger LOG = LoggerFactory.getLogger(LogChanges.class);
    private static final Queue<Segment> NO_PENDING_DELETES = new ArrayDeque<>(0); // nobody adds to it

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final ProducerSnapshots producers;
    private final FileStore files;
    /** Segments below the start whose files are not deleted yet. */
    private volatile Queue<Segment> pendingDeletes = NO_PENDING_DELETES; // volatile: made by the I/O task, read by who deletes

    LogChanges(LogState state, LogWriter writer, ColdReads reads, ProducerSnapshots producers) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
        this.producers = producers;
        files = state.home.files();
    }

    /**
     * P10. In this order, so that a crash between any two steps leaves a log that recovers: the checkpoint falls first (or recovery would take the shorter
     * log for a damaged one), then the newest segments go one by one, then the one that holds {@code offset} is cut, then the epochs.
     */
    long truncateTo(long offset) throws IOException {
        state.health.requireUsable();
        requireNothingStaged("truncation to " + offset);
        long written = state.offsets.writtenEnd();
        long start = state.offsets.start();
        if (offset >= written) {
            removeEpochsFrom(written); // also when nothing is cut: one without records may begin there
            return written;
        }
        if (offset < start) {
            throw new LogException(
                    Kind.OUT_OF_RANGE,
                    "log " + state.id + ": cannot truncate to offset " + offset + ", because the log start offset is "
                            + start);
        }
        Segments before = state.segments();
        int index = before.floorIndex(offset);
        Segment segment = before.all().get(index);
        HeaderWalk at = reads.withSegment(segment, (s, file) -> reads.finder().find(s, file, offset));
        long end = Math.max(at.offset(), start);
        LOG.info("log {}: truncated to {}; the log end offset was {}", state.id, end, written);
        // a batch that reaches below the log's start cannot stay without its end, nor the log end below its start
        int keep = at.offset() < end ? 0 : index + 1;
        truncateJournal(at.offset());
        state.offsets.beginTruncation(at.offset(), end);
        try {
            writer.closeActive();
            state.compaction.truncateTo(end);
            if (keep == 0) {
                deletePending(); // nothing would be left that tells recovery that they lie below the start
            }
            state.publish(before.first(keep));
            for (int i = before.all().size() - 1; i >= keep; i--) {
                before.all().get(i).delete();
                files.forceDirectory(state.directory); // or an older one could go and a newer one come back
            }
            if (keep > 0) {
                truncate(segment, at);
            }
            state.offsets.flushed(end);
            producers.deleteAbove(end);
            state.truncateEpochs(end);
        } catch (IOException e) {
            throw writer.offline("truncation to " + offset, e);
        } finally {
            state.offsets.endTruncation();
        }
        return end;
    }

    void requireNothingStaged(String what) {
        if (writer.work().chunkBytes() > 0) {
            throw new IllegalStateException("log " + state.id + ": " + what + " was requested while "
                    + writer.work().chunkBytes() + " bytes are staged");
        }
    }

    /**
     * What the journal has from {@code offset} on must not come back after a power loss. The log's own files have it first: if what follows fails, the
     * log stays as it was, and nothing that it reported as flushed may be missing.
     */
    void truncateJournal(long offset) throws IOException {
        if (state.offsets.segmentFlushedEnd() < state.offsets.flushedEnd()) {
            writer.flushOrFail();
        }
        state.home.journal().truncate(state.id, offset);
    }

    private void truncate(Segment segment, HeaderWalk at) throws IOException {
        SegmentWriter last = SegmentWriter.resume(state, segment);
        try {
            last.truncate(at.offset(), at.position());
        } finally {
            last.close();
        }
    }

    /** The file of epochs takes nothing more after a failed flush (P36): if that went on, every cut of every log here would fail for ever. */
    private void removeEpochsFrom(long end) throws IOException {
        try {
            state.truncateEpochs(end);
        } catch (IOException e) {
            String doing = "removing leader epochs from offset " + end;
            LogException cause = LogException.of("log " + state.id + ": " + doing, e);
            throw cause.kind() == Kind.IO ? writer.offline(doing, e) : cause;
        }
    }

    /**
     * Begins the log anew at another offset (P8):
     *
     * <pre>
     * the checkpoint says that the log begins there and has no files    from here on, recovery finishes it
     * all files go at once
     * the epochs go
     * the checkpoint says that the log is empty there
     * </pre>
     *
     * So whatever stops it, there is the old log or the new one, and never one that looks whole and has less than either.
     */
    long resetTo(long offset) throws IOException {
        state.health.requireUsable();
        requireNothingStaged("reset to " + offset);
        if (offset < 0) {
            throw new IllegalArgumentException("log " + state.id + ": cannot reset to offset " + offset);
        }
        LOG.info(
                "log {}: reset to offset {}; it contained offsets [{}, {})",
                state.id,
                offset,
                state.offsets.start(),
                state.offsets.writtenEnd());
        truncateJournal(0);
        try {
            state.offsets.beginReset(offset);
        } catch (LogException e) {
            throw e.kind() == Kind.DISK_FULL ? e : writer.offline("reset to " + offset, e);
        }
        Segments before = state.segments();
        try {
            writer.closeActive();
            state.publish(Segments.NONE);
            for (Segment segment : before.all()) {
                segment.retire();
            }
            producers.withLock(() -> state.home.deleteFiles(state.id));
            state.compaction.clear();
            state.truncateEpochs(0);
        } catch (IOException e) {
            throw writer.offline("reset to " + offset, e);
        } finally {
            state.offsets.endTruncation();
        }
        try {
            state.offsets.completeReset();
        } catch (IOException e) {
            writer.failAndThrow("reset to " + offset, e); // the mark stays, so that reopening finishes it
        }
        return offset;
    }

    /** P37. The start is durable before anything below it goes, and in any case if that is asked for. */
    long advanceLogStart(long offset, long highWatermark, boolean durably) throws IOException {
        state.health.requireUsable();
        long highest = Math.min(highWatermark, state.offsets.writtenEnd());
        long start = Math.max(Math.min(offset, highest), state.offsets.start());
        if (start > state.offsets.start()) {
            if (start > state.offsets.segmentFlushedEnd()) {
                writer.flushOrFail(); // I10
            }
            state.offsets.setStart(start);
        }
        Segment last = state.segments().last();
        if (last != null && last.sizeBytes() > 0 && last.endOffset() <= start) {
            writer.roll(); // or the bytes of a log without a record would stay
        }
        List<Segment> all = state.segments().all();
        int count = 0;
        while (count + 1 < all.size() && all.get(count + 1).baseOffset() <= start) {
            count++;
        }
        boolean behind = start > state.offsets.durableStart(); // also when a checkpoint failed before
        if (behind && (durably || count > 0)) {
            state.offsets.checkpointStart();
        }
        if (count > 0) {
            if (pendingDeletes == NO_PENDING_DELETES) {
                pendingDeletes = new ConcurrentLinkedQueue<>();
            }
            pendingDeletes.addAll(all.subList(0, count));
            state.publish(state.segments().withoutFirst(count));
            LOG.info("log {}: deleted {} segments below offset {}", state.id, count, start);
            // removing a large file takes a while, and nobody waits for it
            state.home.ioPool().execute(Step.DELETE, this::deleteInBackground);
        }
        return start;
    }

    private void deletePending() throws IOException {
        Queue<Segment> pending = pendingDeletes;
        for (Segment segment = pending.peek(); segment != null; segment = pending.peek()) {
            segment.delete();
            pending.remove(segment);
        }
        files.forceDirectory(state.directory);
    }

    private void deleteInBackground() {
        try {
            deletePending();
            new LogAbortedFiles(state, producers).deleteBelowStart();
        } catch (IOException e) {
            LOG.warn("log {}: could not delete old segments; the next start deletes them: {}", state.id, e.toString());
        }
    }

    /** Recovers in place. What was reported as flushed is this log's recovery point. */
    long reopen() throws IOException {
        state.health.requireReadable();
        LogException offline = state.home.failure().orElse(null);
        if (offline != null) {
            throw new LogException(
                    Kind.IO, "log " + state.id + ": its directory is offline: " + offline.getMessage(), offline);
        }
        if (state.health.failure() == null) {
            return state.offsets.writtenEnd();
        }
        if (state.offsets.start() > state.offsets.durableStart()) { // recovery removes what lies below it
            state.offsets.checkpointStart();
        }
        long written = state.offsets.writtenEnd();
        Checkpoint known = state.offsets.checkpoint();
        EpochChain durable = state.chain().truncatedTo(written);
        LogRecovery.Recovered recovered;
        try {
            SegmentWriter.writeDeferred(state, null);
            recovered = new LogRecovery(state, known, durable).recover();
        } catch (IOException e) {
            LogException cause = LogException.of("log " + state.id + ": recovery", e);
            if (cause.kind() == Kind.DISK_FULL && !(e instanceof FlushFailedException)) {
                throw cause; // the log stays as it was, to be reopened when there is room
            }
            throw writer.offline("recovery", e);
        }
        if (recovered.damage() == null && recovered.endOffset() < written) {
            Damage lost = new Damage(recovered.endOffset(), "records had been written up to offset " + written);
            recovered = recovered.damagedBy(lost);
        }
        if (recovered.damage() == null) {
            state.home.truncateEpochs(state.id, recovered.endOffset());
            producers.deleteAbove(recovered.endOffset());
        }
        for (Segment segment : state.segments().all()) {
            segment.retire();
        }
        state.recovered(recovered, known); // P34: the next start must find the same damage
        if (recovered.damage() != null) {
            throw state.health.exception(recovered.damage());
        }
        if (known.isReset()) {
            state.offsets.completeReset();
        }
        LOG.info("log {}: reopened; the log end offset is {}", state.id, recovered.endOffset());
        state.health.reopened();
        writer.work().accept();
        writer.reportProgress();
        return recovered.endOffset();
    }
}
