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
import io.varve.storage.CompactionSpace;
import io.varve.storage.Damage;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
import io.varve.storage.Hole;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogArrivals;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogListener;
import io.varve.storage.LogRepair;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.ProducerSnapshot;
import io.varve.storage.ReadCache;
import io.varve.storage.TimestampOffset;
import io.varve.storage.journal.ActiveLogs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A log that is stored in segment files. It delegates to the writer, the readers and the changes. See {@link PartitionLog} for the contract. */
public final class SegmentedLog implements PartitionLog {
    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final ProducerSnapshots producers;
    private final LogChanges changes;
    private final Retention retention;
    private final LogArrivals arrivals = new LogArrivals(this);
    private long activeWindow = ActiveLogs.NEVER; // confined to the partition loop

    private SegmentedLog(LogState state) {
        this.state = state;
        writer = new LogWriter(state);
        reads = new ColdReads(state, writer);
        producers = new ProducerSnapshots(state);
        changes = new LogChanges(state, writer, reads, producers);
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
            activeWindow = state.home.journal().activeLogs().countBatch(activeWindow);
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
        return writer.submitAction(Step.FLUSH, () -> {
            writer.flushOrFail();
            writer.reportProgress();
        });
    }

    @Override
    public CompletableFuture<Void> roll() {
        return writer.submitAction(Step.CHANGE, writer::roll);
    }

    @Override
    public CompletableFuture<Long> truncateTo(long offset) {
        return writer.submit(Step.CHANGE, () -> changes.truncateTo(offset));
    }

    @Override
    public CompletableFuture<Long> resetTo(long offset, @Nullable ByteBuffer producerSnapshot, boolean keepsOld) {
        return writer.submit(Step.CHANGE, () -> changes.resetTo(offset, producerSnapshot, keepsOld));
    }

    @Override
    public CompletableFuture<Long> advanceLogStart(long offset, long highWatermark) {
        return writer.submit(Step.CHANGE, () -> changes.advanceLogStart(offset, highWatermark, true));
    }

    @Override
    public CompletableFuture<Long> expireBelow(long offset, long highWatermark) {
        return writer.submit(Step.CHANGE, () -> changes.advanceLogStart(offset, highWatermark, false));
    }

    @Override
    public CompletableFuture<Void> tidy(long monotonicNanos, long nowMillis) {
        return writer.submitAction(Step.CHANGE, () -> {
            changes.tidy();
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
    public CompletableFuture<Long> shrinkFirstSegment(long copyBytesMax) {
        return writer.submit(Step.CHANGE, () -> changes.shrinkFirstSegment(copyBytesMax));
    }

    @Override
    public long eraseDeleted(long monotonicNanos, long graceNanos, CompactionSpace space) throws LogException {
        return changes.eraseDeleted(monotonicNanos, graceNanos, space);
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
        return Optional.of(new LogCompaction(state, writer, reads, changes, plan.get(), request));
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
        return writer.submit(Step.OPEN, changes::reopen);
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
}
