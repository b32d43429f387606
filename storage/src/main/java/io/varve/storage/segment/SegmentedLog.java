// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.varve.loop.Ages;
import io.varve.storage.AbortedFiles;
import io.varve.storage.BatchVisitor;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.Damage;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
import io.varve.storage.ErasurePass;
import io.varve.storage.FileWork;
import io.varve.storage.Hole;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogArrivals;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.LogListener;
import io.varve.storage.LogRepair;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import io.varve.storage.ReadCache;
import io.varve.storage.TimestampOffset;
import io.varve.storage.file.FileStore;
import io.varve.storage.segment.compaction.CompactionPlan;
import io.varve.storage.segment.compaction.LogCompaction;
import io.varve.storage.segment.recovery.LogRecovery;
import io.varve.storage.segment.repair.Gap;
import io.varve.storage.segment.repair.LogScrub;
import io.varve.storage.segment.repair.SegmentRepair;
import io.varve.storage.segment.rewrite.FirstSegmentErasure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log that is stored in segment files. See {@link PartitionLog} for the contract. It hands appends to the {@link LogWriter} and reads to
 * {@link ColdReads}, and itself makes the other changes to the files: truncation, reset, advancing the log start offset, and reopening.
 */
public final class SegmentedLog implements PartitionLog {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedLog.class);
    private static final Queue<Segment> NO_PENDING_DELETES = new ArrayDeque<>(0); // shared, and always empty

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final ProducerSnapshots producers;
    private final FileStore files;
    private final Retention retention;
    private final LogArrivals arrivals = new LogArrivals(this);

    /** The segments below the log start offset whose files have not been deleted yet. */
    // volatile: set by the I/O task, read by the deleting task
    private volatile Queue<Segment> pendingDeletes = NO_PENDING_DELETES;

    // Confined to the job that erases: the first segment that was last seen with deleted records, and since when.
    private long erasableBaseOffset = -1;
    private long erasableSinceNanos;

    private SegmentedLog(LogState state) {
        this.state = state;
        writer = new LogWriter(state);
        reads = new ColdReads(state, writer);
        producers = new ProducerSnapshots(state);
        files = state.home.files();
        retention = new Retention(state, writer, reads);
        state.suspect = reads.verifier()::suspect;
        state.arrivals = arrivals::effective;
    }

    /**
     * Opens and recovers a log. A log that was never appended to has no files.
     *
     * @param checkpoint null if the checkpoint file was lost
     * @param chain null if the epoch file was lost
     */
    public static SegmentedLog open(
            LogId id, LogHome home, LogSettings settings, @Nullable Checkpoint checkpoint, @Nullable EpochChain chain)
            throws IOException {
        return open(new LogState(id, home, settings), checkpoint, chain, false);
    }

    /** Opens the files of this damaged and abandoned log again, and keeps what lies below its recovery point (H9). */
    public SegmentedLog resumed(@Nullable Checkpoint checkpoint) throws IOException {
        return open(new LogState(state.id, state.home, state.settings()), checkpoint, state.chain(), true);
    }

    private static SegmentedLog open(
            LogState state, @Nullable Checkpoint checkpoint, @Nullable EpochChain chain, boolean mayLoseEnd)
            throws IOException {
        LogRecovery.Recovered recovered = new LogRecovery(state, checkpoint, chain, mayLoseEnd).recover();
        state.recovered(recovered, null);
        state.compaction.load();
        SegmentedLog log = new SegmentedLog(state);
        if (recovered.damage() != null) {
            log.writer.work().refuse();
            return log;
        }
        if (chain != null) {
            state.storeChain(chain);
        }
        log.producers.deleteAbove(recovered.endOffset());
        log.reads.verifier().examineRecovered(recovered.suspects());
        return log;
    }

    @Override
    public LogId id() {
        return state.id;
    }

    @Override
    public LogSettings settings() {
        return state.settings();
    }

    @Override
    public void configure(LogSettings settings) {
        state.configure(settings);
    }

    @Override
    public void attach(LogListener listener) {
        writer.attach(listener);
    }

    @Override
    public boolean stage(Chunk chunk) {
        if (!state.health.isUsable()) {
            chunk.release();
            return false;
        }
        long expected = state.offsets.stagedEnd();
        if (chunk.baseOffset() != expected) { // I9
            throw new IllegalStateException(
                    "log " + state.id + ": " + chunk + " was staged, but the log ends at " + expected);
        }
        chunk.makeReadOnly();
        arrivals.staged(chunk);
        if (chunk.leaderEpoch() != state.chain().lastEpoch()) {
            assignEpoch(chunk.leaderEpoch(), expected);
        }
        if (state.settings().durability() == Durability.FLUSHED) {
            state.home.journal().batches().increment();
        }
        if (!writer.work().stage(chunk)) {
            chunk.release();
            return false;
        }
        state.offsets.staged(chunk.endOffset());
        return true;
    }

    @Override
    public void assignEpoch(int leaderEpoch, long startOffset) {
        if (startOffset != state.offsets.stagedEnd()) {
            throw new IllegalStateException("log " + state.id + ": epoch " + leaderEpoch + " cannot start at offset "
                    + startOffset + ", because the log ends at " + state.offsets.stagedEnd());
        }
        if (leaderEpoch == state.chain().lastEpoch()) {
            return;
        }
        if (leaderEpoch < state.chain().lastEpoch()) { // I8
            throw new IllegalStateException("log " + state.id + ": epoch " + leaderEpoch + " cannot follow epoch "
                    + state.chain().lastEpoch());
        }
        EpochEntry entry = new EpochEntry(leaderEpoch, startOffset);
        state.addEpoch(entry);
        writer.work().stage(entry);
    }

    @Override
    public long stagedEndOffset() {
        return state.offsets.stagedEnd();
    }

    @Override
    public long stagedBytes() {
        return writer.work().chunkBytes();
    }

    @Override
    public long durableStartOffset() {
        return Math.min(state.offsets.durableStart(), state.offsets.start());
    }

    @Override
    public long logStartOffset() {
        return state.offsets.start();
    }

    @Override
    public long writtenEndOffset() {
        return state.offsets.writtenEnd();
    }

    @Override
    public long flushedEndOffset() {
        return state.offsets.flushedEnd();
    }

    @Override
    public long sizeBytes() {
        return state.segments().sizeBytes();
    }

    @Override
    public long sizeBytesFrom(long offset) {
        return reads.estimateBytesFrom(offset);
    }

    @Override
    public long minSizeBytesFrom(long offset) {
        return state.segments().sizeBytesFrom(offset);
    }

    @Override
    public long sizeBytesBefore(long offset) {
        return state.segments().sizeBytesBefore(offset);
    }

    @Override
    public int segmentCount() {
        return state.segments().all().size();
    }

    @Override
    public List<EpochEntry> epochChain() {
        return state.chain().entries();
    }

    @Override
    public int epochAt(long offset) {
        return state.chain().epochAt(offset);
    }

    @Override
    public int lastEpoch() {
        return state.chain().lastEpoch();
    }

    @Override
    public Optional<Damage> damage() {
        return Optional.ofNullable(state.health.damage());
    }

    @Override
    public List<Hole> holes() {
        return state.holes.list();
    }

    @Override
    public LogRepair repair() {
        return new SegmentRepair(state, writer, reads, producers);
    }

    @Override
    public Optional<LogException> failure() {
        return Optional.ofNullable(state.health.failure());
    }

    @Override
    public void checkpointHighWatermark(long highWatermark) {
        state.offsets.raiseHighWatermark(highWatermark);
    }

    @Override
    public long highWatermarkCheckpoint() {
        return state.offsets.highWatermark();
    }

    /** Returns the checkpoint to store. It is null for a log that was already damaged when it was opened, whose stored checkpoint is kept. */
    public @Nullable Checkpoint checkpoint() {
        return state.health.checkpoint();
    }

    /** Reports that a {@link #checkpoint} is durable, before the next one is collected. */
    public void checkpointStored(Checkpoint checkpoint) {
        state.offsets.stored(checkpoint);
    }

    @Override
    public ByteBuf read(long offset, int maxBytes, long endOffsetExclusive, ByteBufAllocator allocator, ReadCache cache)
            throws LogException {
        return reads.read(offset, maxBytes, endOffsetExclusive, allocator, cache);
    }

    @Override
    public Optional<TimestampOffset> offsetForTimestamp(long timestampMillis, long endOffset) throws LogException {
        return new TimeLookup(state, reads).find(timestampMillis, endOffset);
    }

    @Override
    public Scrubbed scrub(long fromOffset, int maxBytes) throws LogException {
        return new LogScrub(state, reads, producers).scrub(fromOffset, maxBytes);
    }

    @Override
    public void replayBatches(long fromOffset, long endOffset, BatchVisitor visitor) throws LogException {
        reads.replay(fromOffset, endOffset, visitor);
    }

    @Override
    public Optional<ProducerSnapshot> producerSnapshot(long endOffset) throws LogException {
        try {
            return producers.latest(endOffset);
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": reading producer snapshots", e);
        }
    }

    @Override
    public AbortedFiles abortedFiles() {
        return new LogAbortedFiles(state, producers);
    }

    @Override
    public void checkProducersAtStart() throws LogException {
        new LogScrub(state, reads, producers).checkStartSnapshot();
    }

    @Override
    public long retentionStart(Ages ages, long endOffset, long limitBytes, long limitMillis) throws LogException {
        return arrivals.retentionStart(retention::start, ages, endOffset, limitBytes, limitMillis);
    }

    @Override
    public LogArrivals arrivals() {
        return arrivals;
    }

    @Override
    public void writeProducerSnapshot(long endOffset, ByteBuffer bytes) throws LogException {
        producers.write(endOffset, bytes, false);
    }

    @Override
    public void writeStartSnapshot(long offset, ByteBuffer bytes) throws LogException {
        producers.write(offset, bytes, true);
    }

    @Override
    public OptionalLong missingProducerSnapshot(long fromOffset) throws LogException {
        try {
            return producers.firstMissing(fromOffset);
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": looking for missing producer snapshots", e);
        }
    }

    /** Returns whether the records below {@code endOffset} are flushed in the segments, and not only in the journal. */
    public boolean isSegmentFlushedTo(long endOffset) {
        return state.offsets.segmentFlushedEnd() >= endOffset;
    }

    @Override
    public CompletableFuture<Void> flush() {
        return changeAfterFlush(() -> true).thenAccept(_ -> {});
    }

    @Override
    public <T> CompletableFuture<T> change(FileWork<T> work) {
        return writer.submit(Step.CHANGE, work::run);
    }

    @Override
    public <T> CompletableFuture<T> changeAfterFlush(FileWork<T> work) {
        return writer.submit(Step.FLUSH, () -> {
            writer.flushOrFail();
            writer.reportProgress();
            return work.run();
        });
    }

    @Override
    public CompletableFuture<Void> roll() {
        return writer.submitAction(Step.CHANGE, writer::roll);
    }

    @Override
    public CompletableFuture<Long> truncateTo(long offset) {
        return writer.submit(Step.CHANGE, () -> truncate(offset));
    }

    @Override
    public CompletableFuture<Long> resetTo(long offset, @Nullable ByteBuffer producerSnapshot, boolean keepsOld) {
        return writer.submit(Step.CHANGE, () -> reset(offset, producerSnapshot, keepsOld));
    }

    @Override
    public CompletableFuture<Long> advanceLogStart(FileWork<Long> preparation, long highWatermark, boolean durably) {
        return writer.submit(Step.CHANGE, () -> moveStart(preparation.run(), highWatermark, durably));
    }

    @Override
    public CompletableFuture<Void> tidy(long monotonicNanos, long nowMillis) {
        return writer.submitAction(Step.CHANGE, () -> {
            resumeDeletions();
            retention.tidy(monotonicNanos, nowMillis);
        });
    }

    /** Returns the timers to store. Any thread may call it. */
    public LogTimers timers() {
        Retention.ActiveSince since = retention.activeSince();
        return new LogTimers(since.baseOffset(), since.millis(), state.markersDueMillis);
    }

    /** Continues the timers of an earlier process, before the log is used. */
    public void resumeTimers(LogTimers timers) {
        retention.resume(new Retention.ActiveSince(timers.activeBaseOffset(), timers.activeSeenMillis()));
        state.markersDueMillis = timers.markersDueMillis();
    }

    @Override
    public Optional<ErasurePass> shrinkFirstSegment(long copyBytesMax) throws LogException {
        Segment first = FirstSegmentErasure.partlyDeleted(state);
        return first == null ? Optional.empty() : erasure(Math.min(copyBytesMax, first.sizeBytes() / 2));
    }

    @Override
    public Optional<ErasurePass> eraseDeleted(long monotonicNanos, long graceNanos) throws LogException {
        Segment first = FirstSegmentErasure.partlyDeleted(state);
        if (first == null) {
            return Optional.empty();
        }
        if (first.baseOffset() != erasableBaseOffset) {
            erasableBaseOffset = first.baseOffset();
            erasableSinceNanos = monotonicNanos;
        }
        // Retention by time deletes the whole segment within its age, so such a log needs no copy.
        long waitedMillis = (monotonicNanos - erasableSinceNanos - graceNanos) / 1_000_000;
        return waitedMillis < state.settings().segmentAge().toMillis() ? Optional.empty() : erasure(Long.MAX_VALUE);
    }

    private Optional<ErasurePass> erasure(long copyBytesMax) throws LogException {
        return Optional.ofNullable(
                FirstSegmentErasure.begin(state, writer, reads, copyBytesMax, state.home.rewriteSpace()));
    }

    @Override
    public boolean isCompactionDue(Ages ages, long stableOffset) {
        CompactionPlan.verifyTimes(state, reads);
        return CompactionPlan.find(state, ages, stableOffset).isPresent();
    }

    @Override
    public long compactionBacklogBytes(Ages ages, long stableOffset) {
        return CompactionPlan.find(state, ages, stableOffset)
                .map(CompactionPlan::dirtyBytes)
                .orElse(0L);
    }

    @Override
    public Optional<CompactionPass> compaction(CompactionRequest request) {
        CompactionPlan.verifyTimes(state, reads);
        Optional<CompactionPlan> plan = CompactionPlan.find(state, request);
        if (plan.isEmpty() || !state.compacting.compareAndSet(false, true)) {
            return Optional.empty();
        }
        return Optional.of(new LogCompaction(state, writer, reads, plan.get(), request));
    }

    @Override
    public long compactedEndOffset() {
        return state.compaction.mark().compactedTo();
    }

    @Override
    public long tombstoneHorizon() {
        return state.compaction.mark().tombstoneHorizon();
    }

    @Override
    public CompletableFuture<Long> reopen() {
        return writer.submit(Step.OPEN, this::recoverInPlace);
    }

    @Override
    public CompletableFuture<Void> markDamaged(String detail) {
        return writer.submitAction(Step.CHANGE, () -> {
            if (!state.health.isReadable()) {
                return;
            }
            Damage marked = state.health.mark(detail);
            writer.work().refuse();
            writer.flushIfPossible();
            writer.closeActive();
            DamageMark.write(state.home.files(), state.directory, marked);
        });
    }

    /** Fails the log because its directory has gone offline. */
    public void failOffline(LogException cause) {
        writer.submitAction(Step.CHANGE, () -> writer.fail("directory", cause));
    }

    /** Writes and flushes the staged chunks unless the log has failed, and closes every file. Reads are refused once it has completed. */
    public CompletableFuture<Void> close() {
        return writer.submitAction(Step.CHANGE, () -> {
            try {
                if (state.health.isUsable()) {
                    writer.flushOrFail();
                    state.compaction.restoreIfMissing();
                }
            } finally {
                closeFiles();
            }
        });
    }

    /** Refuses further chunks and closes every file, before the log is deleted or moved aside. */
    public CompletableFuture<Void> abandon() {
        return writer.submitAction(Step.CHANGE, () -> {
            writer.flushIfPossible(); // its files may be kept
            closeFiles();
        });
    }

    /** Simulates a crash of the process: releases the staged chunks without touching any file. */
    public void simulateCrash() {
        state.health.close();
        writer.work().refuse();
        writer.releaseGroup();
        state.discardDeferred();
    }

    private void closeFiles() throws IOException {
        producers.withLock(state.health::close); // No snapshot is written from here on.
        writer.work().refuse();
        writer.closeActive();
        state.discardDeferred();
        for (Segment segment : state.segments().all()) {
            segment.retire();
        }
    }

    // ---- changes, which are confined to the log's I/O task

    /**
     * Truncates the log (P10). A crash between any two steps leaves a recoverable log. First the checkpoint is lowered, because recovery
     * would otherwise consider the shorter log damaged. Then the later segments are deleted, newest first, then the segment that contains
     * {@code offset} is truncated, and finally the epochs are.
     */
    private long truncate(long offset) throws IOException {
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

    private void requireNothingStaged(String what) {
        if (writer.work().chunkBytes() > 0) {
            throw new IllegalStateException("log " + state.id + ": " + what + " was requested while "
                    + writer.work().chunkBytes() + " bytes are staged");
        }
    }

    /**
     * Cancels the log's batches in the journal from {@code offset} on, so that they do not reappear after a power loss. The segment is
     * flushed first: if a later step fails, the log stays unchanged and must still have everything that it reported as flushed.
     */
    private void truncateJournal(long offset) throws IOException {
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
    private long reset(long offset, @Nullable ByteBuffer producerSnapshot, boolean keepsOld) throws IOException {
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
    private long moveStart(long offset, long highWatermark, boolean durably) throws IOException {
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

    /** Deletes the segments below the log start offset. {@link #resumeDeletions} repeats it, because a full disk may refuse a step (H15). */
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
    private void resumeDeletions() throws IOException {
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
    private long recoverInPlace() throws IOException {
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
