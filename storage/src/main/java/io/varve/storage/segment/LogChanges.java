// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.Sizes;
import io.varve.storage.CompactionSpace;
import io.varve.storage.Damage;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes to a log's files other than appends: truncation, advancing the log start offset, reset, and reopening.
 *
 * <p><i>Confined to the log's I/O task.</i>
 */
final class LogChanges {
    private static final Logger LOG = LoggerFactory.getLogger(LogChanges.class);
    private static final Queue<Segment> NO_PENDING_DELETES = new ArrayDeque<>(0); // shared, and always empty

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final ProducerSnapshots producers;
    private final FileStore files;
    /** The segments below the log start offset whose files have not been deleted yet. */
    // volatile: set by the I/O task, read by the deleting task
    private volatile Queue<Segment> pendingDeletes = NO_PENDING_DELETES;

    // Confined to the thread that compacts: the first segment that was last seen with deleted records, and since when.
    private long erasableBaseOffset = -1;
    private long erasableSinceNanos;

    LogChanges(LogState state, LogWriter writer, ColdReads reads, ProducerSnapshots producers) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
        this.producers = producers;
        files = state.home.files();
    }

    /**
     * Truncates the log (P10). A crash between any two steps leaves a recoverable log. First the checkpoint is lowered, because recovery
     * would otherwise consider the shorter log damaged. Then the later segments are deleted, newest first, then the segment that contains
     * {@code offset} is truncated, and finally the epochs are.
     */
    long truncateTo(long offset) throws IOException {
        state.health.requireUsable();
        requireNothingStaged("truncation to " + offset);
        long written = state.offsets.writtenEnd();
        long start = state.offsets.start();
        if (offset >= written) {
            removeEpochsFrom(written); // an epoch without records may start at the log end offset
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
        Cut at = cutAt(segment, offset);
        long end = Math.max(at.offset(), start);
        LOG.info("log {}: truncated to {}; the log end offset was {}", state.id, end, written);
        // If the batch begins below the log start offset, all segments are deleted: a batch cannot be kept in part, and
        // the log cannot end below its start.
        int keep = at.offset() < end ? 0 : index + 1;
        truncateJournal(at.offset());
        state.offsets.beginTruncation(at.offset(), end);
        try {
            writer.closeActive();
            state.compaction.truncateTo(end);
            if (keep == 0) {
                deletePending(); // without a later segment, recovery could not tell that they are obsolete
            }
            state.publish(before.first(keep));
            for (int i = before.all().size() - 1; i >= keep; i--) {
                before.all().get(i).delete();
                files.forceDirectory(state.directory); // so that a crash cannot leave a gap between segments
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
        state.holes.truncateTo(end, at.position());
        reads.verifier().sealHoles();
        return end;
    }

    /** The offset and the file position at which a truncated segment ends. */
    private record Cut(long offset, long position) {}

    private Cut cutAt(Segment segment, long offset) throws IOException {
        Gap gap = state.holes.at(offset);
        if (gap != null) { // H7: the offsets below the cut may be committed, so they remain a hole.
            return new Cut(offset == state.offsets.start() ? gap.baseOffset() : offset, gap.position());
        }
        HeaderWalk walk = reads.withSegment(segment, (s, file) -> reads.finder().find(s, file, offset));
        return new Cut(walk.offset(), walk.position());
    }

    void requireNothingStaged(String what) {
        if (writer.work().chunkBytes() > 0) {
            throw new IllegalStateException("log " + state.id + ": " + what + " was requested while "
                    + writer.work().chunkBytes() + " bytes are staged");
        }
    }

    /**
     * Cancels the log's batches in the journal from {@code offset} on, so that they do not reappear after a power loss. The segment is
     * flushed first: if a later step fails, the log stays unchanged and must still have everything that it reported as flushed.
     */
    void truncateJournal(long offset) throws IOException {
        if (state.offsets.segmentFlushedEnd() < state.offsets.flushedEnd()) {
            writer.flushOrFail();
        }
        state.home.borrowBallast(() -> state.home.journal().truncate(state.id, offset));
    }

    private void truncate(Segment segment, Cut at) throws IOException {
        SegmentWriter last = SegmentWriter.resume(state, segment);
        try {
            last.truncate(at.offset(), at.position());
        } finally {
            last.close();
        }
    }

    /**
     * Removes the epochs that start at or above {@code end}. An I/O error takes the directory offline, because the epoch file accepts no
     * writes after a failed flush (P36), and every later truncation of every log would fail.
     */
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
     * Resets the log to {@code offset} (P8), in these steps:
     *
     * <ol>
     *   <li>A checkpoint records the reset. From here on, recovery completes it. It cannot supply the producer snapshot, so it then
     *       leaves the log at offset 0, where the producer state is empty (P41).
     *   <li>All files are deleted atomically.
     *   <li>The epochs are removed, and the producer snapshot is written.
     *   <li>A checkpoint records that the log is empty at {@code offset}.
     * </ol>
     *
     * <p>An interruption therefore leaves the old log or the new one, and never a partial log that looks intact.
     */
    long resetTo(long offset, @Nullable ByteBuffer producerSnapshot, boolean keepsOld) throws IOException {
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
        boolean setsAside = keepsOld && Math.max(offset, state.offsets.start()) < state.offsets.writtenEnd(); // H10
        truncateJournal(0);
        try {
            state.offsets.beginReset(offset, producerSnapshot == null ? offset : 0);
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
            producers.withLock(() -> state.home.removeFiles(state.id, setsAside));
            state.holes.setStartSnapshot(null);
            state.compaction.clear();
            state.truncateEpochs(0);
        } catch (IOException e) {
            throw writer.offline("reset to " + offset, e);
        } finally {
            state.offsets.endTruncation();
        }
        try {
            if (producerSnapshot != null) {
                producers.write(offset, producerSnapshot);
            }
            state.offsets.completeReset();
        } catch (IOException e) {
            // The checkpoint still records the reset, so reopening completes it.
            writer.failAndThrow("reset to " + offset, e);
        }
        return offset;
    }

    /**
     * Advances the log start offset (P37). The new start is made durable before any segment is deleted, and always if {@code durably} is
     * set.
     */
    long advanceLogStart(long offset, long highWatermark, boolean durably) throws IOException {
        state.health.requireUsable();
        long highest = Math.min(highWatermark, state.offsets.writtenEnd());
        long start = Math.max(Math.min(offset, highest), state.offsets.start());
        if (start > state.offsets.start()) {
            if (state.offsets.hasTooManyStarts()) {
                state.offsets.checkpointStart(); // P41
            }
            if (start > state.offsets.segmentFlushedEnd()) {
                writer.flushOrFail(); // I10
            }
            state.offsets.setStart(start);
        }
        freeDeleted(durably);
        return start;
    }

    /** Deletes the segments below the log start offset. {@link #tidy} repeats it, because a full disk may refuse a step (H15). */
    private void freeDeleted(boolean durably) throws IOException {
        long start = state.offsets.start();
        Segment last = state.segments().last();
        boolean isAllDeleted = last != null && last.sizeBytes() > 0 && last.endOffset() <= start;
        // The checkpoint precedes the roll, which may keep the last inode until the old segment is deleted.
        deleteSegmentsBelow(start, durably || isAllDeleted);
        if (isAllDeleted
                && writer.tryRoll(true)) { // Otherwise the active segment would keep the bytes of deleted records.
            deleteSegmentsBelow(start, durably);
        }
    }

    /** Completes the deletions that a full or failing disk has interrupted. */
    void tidy() throws IOException {
        state.health.requireUsable();
        if (!pendingDeletes.isEmpty()) {
            state.home.ioPool().execute(Step.DELETE, this::deleteInBackground);
        }
        freeDeleted(false);
    }

    private void deleteSegmentsBelow(long start, boolean durably) throws IOException {
        List<Segment> all = state.segments().all();
        int count = 0;
        while (count + 1 < all.size() && all.get(count + 1).baseOffset() <= start) {
            count++;
        }
        boolean behind = start > state.offsets.durableStart(); // also if an earlier checkpoint failed
        if (behind && (durably || count > 0)) {
            state.offsets.checkpointStart();
        }
        if (count > 0) {
            state.publish(state.segments().withoutFirst(count));
            LOG.info("log {}: deleted {} segments below offset {}", state.id, count, start);
            deleteLater(all.subList(0, count));
        }
    }

    /**
     * Replaces the first segment with a copy of its end, if that is at most {@code copyBytesMax} and frees at least as much (H15). Returns the
     * bytes that this frees.
     */
    long shrinkFirstSegment(long copyBytesMax) throws IOException {
        return shrinkFirstSegment(copyBytesMax, false);
    }

    /** Removes the deleted records of the first segment if they are damaged. They are not a hole, but compaction reads whole segments. */
    void dropDamagedPrefix() throws IOException {
        state.health.requireUsable();
        long start = state.offsets.start();
        List<Segment> sealed = state.segments().sealed();
        if (sealed.isEmpty() || sealed.get(0).baseOffset() >= start) {
            return;
        }
        try (HoleSearch search = new HoleSearch(state, sealed.get(0))) {
            search.seek(sealed.get(0).baseOffset(), 0);
            if (search.verifyPast(start - 1) == null) {
                return;
            }
        }
        shrinkFirstSegment(files.freeBytes(state.directory) / 2, true); // H16
    }

    private long shrinkFirstSegment(long copyBytesMax, boolean isDamaged) throws IOException {
        state.health.requireUsable();
        long start = state.offsets.start();
        Segment first = partlyDeleted(start);
        if (first == null) {
            return 0;
        }
        HeaderWalk from =
                reads.withSegmentTransient(first, (s, file) -> reads.finder().find(s, file, start));
        SegmentRemainder remainder = new SegmentRemainder(state, first, from, SegmentNames.LOG);
        boolean isWorthwhile = isDamaged ? from.position() > 0 : remainder.sizeBytes() <= from.position();
        if (!isWorthwhile || remainder.sizeBytes() > copyBytesMax) {
            return 0;
        }
        if (first == state.segments().last()) {
            writer.roll();
        }
        remainder.write(reads);
        return replace(first, remainder);
    }

    /** See {@link io.varve.storage.PartitionLog#eraseDeleted}. It runs on the caller's thread. */
    long eraseDeleted(long nowNanos, long graceNanos, CompactionSpace space) throws LogException {
        int truncationStamp = state.offsets.truncationStamp();
        long start = state.offsets.start();
        Segment first = partlyDeleted(start);
        if (first == null || !state.health.isUsable()) {
            return 0;
        }
        if (first.baseOffset() != erasableBaseOffset) {
            erasableBaseOffset = first.baseOffset();
            erasableSinceNanos = nowNanos;
        }
        // Retention by time deletes the whole segment within its age, so such a log needs no copy.
        if ((nowNanos - erasableSinceNanos - graceNanos) / 1_000_000
                < state.settings().segmentAge().toMillis()) {
            return 0;
        }
        HeaderWalk from =
                reads.withSegmentTransient(first, (s, file) -> reads.finder().find(s, file, start));
        if (from.position() == 0) { // A batch is kept whole.
            return 0;
        }
        if (first == state.segments().last()) {
            await(writer.submitAction(Step.CHANGE, writer::roll));
        }
        SegmentRemainder remainder = new SegmentRemainder(state, first, from, ".erasure");
        CompactionSpace.Reservation reservation = space.reserve(remainder.sizeBytes()); // H16
        if (reservation == null) {
            return 0;
        }
        try {
            remainder.write(reads);
            return await(writer.submit(Step.CHANGE, () -> {
                state.health.requireUsable();
                boolean isUnchanged = truncationStamp == state.offsets.truncationStamp()
                        && partlyDeleted(state.offsets.start()) == first;
                return isUnchanged ? replace(first, remainder) : 0;
            }));
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": copying the end of " + first, e);
        } finally {
            remainder.discard();
            reservation.close();
        }
    }

    private <T> T await(CompletableFuture<T> change) throws LogException {
        try {
            return state.home.ioPool().await(change);
        } catch (CompletionException e) {
            if (e.getCause() instanceof LogException cause) {
                throw cause;
            }
            throw e;
        }
    }

    /** Returns the first segment if the log starts within it, and it has no holes. */
    private @Nullable Segment partlyDeleted(long start) {
        List<Segment> all = state.segments().all();
        Segment first = all.isEmpty() ? null : all.get(0);
        return first != null
                        && first.baseOffset() < start
                        && start < first.endOffset()
                        && state.holes.in(first).isEmpty()
                ? first
                : null;
    }

    private long replace(Segment first, SegmentRemainder remainder) throws IOException {
        long freedBytes = first.sizeBytes() - remainder.sizeBytes();
        Segment copy = remainder.install(writer);
        state.publish(Objects.requireNonNull(state.segments().replacing(List.of(first), copy)));
        first.replacedBy(copy);
        LOG.info("log {}: freed {} below offset {}", state.id, Sizes.of(freedBytes), state.offsets.start());
        deleteLater(List.of(first));
        return freedBytes;
    }

    /** Deleting a large file is slow, so it runs in the background. */
    private void deleteLater(List<Segment> segments) {
        if (pendingDeletes == NO_PENDING_DELETES) {
            pendingDeletes = new ConcurrentLinkedQueue<>();
        }
        pendingDeletes.addAll(segments);
        state.home.ioPool().execute(Step.DELETE, this::deleteInBackground);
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
            LOG.warn("log {}: could not delete old segments, and will retry: {}", state.id, e.toString());
        }
    }

    /** Recovers a failed log in place. The recovery point is the offset up to which its segments were flushed. */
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
        // Recovery deletes the segments below the start, or all files after a failed reset.
        if (state.offsets.start() > state.offsets.durableStart() || state.offsets.isResetting()) {
            state.offsets.checkpointStart();
        }
        long written = state.offsets.writtenEnd();
        Checkpoint known = state.offsets.checkpoint();
        EpochChain durable = state.chain().truncatedTo(written);
        LogRecovery.Recovered recovered;
        try {
            SegmentWriter.writeDeferred(state, null);
            recovered = new LogRecovery(state, known, durable, false).recover();
        } catch (IOException e) {
            LogException cause = LogException.of("log " + state.id + ": recovery", e);
            if (cause.kind() == Kind.DISK_FULL && !(e instanceof FlushFailedException)) {
                throw cause; // the log is unchanged, and can be reopened when there is room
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
        reads.verifier().examineRecovered(recovered.suspects());
        writer.reportProgress();
        return recovered.endOffset();
    }
}
