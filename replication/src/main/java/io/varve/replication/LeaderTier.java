// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.varve.loop.Ages;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Arrivals;
import io.varve.storage.EpochEntry;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.ReadCache;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the local log of a tiered partition to its {@link RemoteLog} for one leader epoch. <i>Thread-safe</i>, except where noted. */
final class LeaderTier implements LocalLog {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTier.class);
    private static final int SAMPLES_MAX = 16;

    /** The high watermark at one periodic maintenance. */
    private record Sample(long highWatermark, long nanos) {}

    final BackupPin pin;

    private final Partition partition;
    private final Readers source;
    private final PartitionLog log;
    private final int leaderEpoch;
    private final WriteMode mode;
    private final RemoteLog remote;
    // volatile: written by the loop, read by any thread
    private volatile TierSettings tiering;
    private volatile List<Sample> samples = List.of(); // those above the remote end, oldest first
    private volatile long maintainedNanos;
    private volatile boolean isClosed;
    private volatile String loggedFailure = ""; // volatile: used by any thread

    /** Opens the remote log. Only the loop may call it. */
    LeaderTier(Partition partition, Readers source, PartitionState state, TierSettings tiering, boolean reconciles) {
        this.partition = partition;
        this.source = source;
        this.pin = new BackupPin(source);
        this.log = source.log();
        this.leaderEpoch = state.leaderEpoch();
        this.mode = state.mode();
        this.tiering = tiering;
        this.remote = source.runtime().node().remoteLogs().open(this, reconciles); // last, because it publishes this
    }

    RemoteLog remote() {
        return remote;
    }

    /** Ignores the settings of another generation, which belong to a later leader epoch (O1). */
    void configure(TierSettings changed) {
        if (changed.generation() == tiering.generation()) {
            tiering = changed;
        }
    }

    void close() {
        isClosed = true;
        pin.release();
        remote.close();
    }

    /** Logs why a client's request has failed, because Kafka's protocol carries only an error code. Retries add no lines. */
    void logOnce(String failure) {
        if (!failure.equals(loggedFailure)) {
            loggedFailure = failure;
            LOG.warn("{}", failure);
        }
    }

    // ---- retention and upload lag

    /** Starts total retention, and returns the local start that both kinds of retention call for. It blocks on file I/O. */
    long retentionStart(Ages ages, long highWatermark) throws LogException {
        long localStart = log.localStartOffset();
        // A mirror keeps what its source has, whatever its own total retention says (O20).
        if (mode != WriteMode.MIRROR) {
            long expired = hold().retentionStart(log, ages, highWatermark);
            // The manifest gets the new start before any file is deleted (O7), unless the store is down (O8).
            remote.expire(ages, expired > localStart ? expired : 0);
        }
        RemoteLog.Status status = remote.status();
        // Until the claim, this leader cannot rely on what the manifest lists as uploaded (O6).
        if (!status.isClaimed()) {
            return localStart;
        }
        TierSettings limits = tiering;
        // Local retention must not delete the only copy of a record (O6).
        long uploaded = Math.min(highWatermark, status.endOffset());
        long ageMillis = limits.localRetentionMillis();
        // O6: a record is at least as old as its upload, even if its timestamp is in the future or missing.
        long aged = ageMillis == LogSettings.UNLIMITED || ages.cutoff(ageMillis) <= 0
                ? 0
                : Math.min(uploaded, remote.uploadedBefore(ages.cutoff(ageMillis)));
        // Q30: a queue can read its expired records from the store.
        aged = mode == WriteMode.MIRROR ? aged : Math.max(aged, Math.min(uploaded, hold().localExpiredOffset()));
        // What the manifest has deleted is deleted here too (O7).
        return Math.max(
                Math.max(aged, Math.min(highWatermark, status.logStartOffset())),
                log.retentionStart(ages, uploaded, limits.localRetentionBytes(), limits.localRetentionMillis()));
    }

    /** Notes how far the log has grown by now, from which the upload lag follows. Only the loop may call it. */
    void maintain(Ages ages, long highWatermark) {
        if (log.settings().compaction().enabled()) {
            remote.expire(ages, 0);
        }
        long uploaded = uploadedEnd(remote.status());
        maintainedNanos = source.loop().nowNanos();
        List<Sample> kept = new ArrayList<>(samples);
        kept.removeIf(sample -> sample.highWatermark() <= uploaded);
        if (highWatermark
                > (kept.isEmpty() ? uploaded : kept.get(kept.size() - 1).highWatermark())) {
            kept.add(new Sample(highWatermark, maintainedNanos));
        }
        if (kept.size() > SAMPLES_MAX) { // Every second sample is dropped, but never the oldest.
            for (int i = SAMPLES_MAX - 1; i > 0; i -= 2) {
                kept.remove(i);
            }
        }
        samples = List.copyOf(kept);
    }

    private long uploadedEnd(RemoteLog.Status status) {
        return tiering.isCopyDisabled() ? Long.MAX_VALUE : Math.max(status.endOffset(), log.localStartOffset());
    }

    TierStatus status() {
        RemoteLog.Status status = remote.status();
        long uploaded = uploadedEnd(status);
        long lagNanos = samples.stream()
                .filter(sample -> sample.highWatermark() > uploaded)
                .mapToLong(sample -> maintainedNanos - sample.nanos())
                .findFirst()
                .orElse(0);
        return new TierStatus(
                log.localStartOffset(),
                status,
                log.sizeBytesFrom(uploaded),
                TimeUnit.NANOSECONDS.toMillis(lagNanos),
                totalSizeBytes(status));
    }

    /** The store adds nothing to a log that is entirely on disk, although it may still have records that compaction has removed. */
    private long totalSizeBytes(RemoteLog.Status status) {
        return log.localStartOffset() <= status.logStartOffset()
                ? log.sizeBytes()
                : Math.max(log.sizeBytes(), status.sizeBytes() + log.sizeBytesFrom(status.endOffset()));
    }

    // ---- LocalLog

    @Override
    public LogId id() {
        return log.id();
    }

    @Override
    public String name() {
        return partition.name();
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public WriteMode mode() {
        return mode;
    }

    @Override
    public TierSettings tiering() {
        return tiering;
    }

    @Override
    public LogSettings settings() {
        return log.settings();
    }

    @Override
    public RetentionHold hold() {
        return partition.hold();
    }

    @Override
    public long startOffset() {
        return log.localStartOffset();
    }

    @Override
    public long endOffset() {
        return log.writtenEndOffset();
    }

    @Override
    public long stableOffset() {
        long stable = partition.knowsEnd(leaderEpoch) ? partition.lastStableOffset() : -1;
        return partition.knowsEnd(leaderEpoch) ? stable : -1; // The offset may be of a later epoch.
    }

    @Override
    public List<EpochEntry> epochs() {
        return log.epochChain();
    }

    @Override
    public Arrivals arrivals() {
        return log.arrivals().known().arrivals();
    }

    @Override
    public long sizeBytes() {
        return log.sizeBytes();
    }

    @Override
    public long tombstoneHorizon() {
        return log.tombstoneHorizon();
    }

    @Override
    public long compactedEndOffset() {
        return log.compactedEndOffset();
    }

    @Override
    public long bytesFrom(long offset) {
        return log.sizeBytesFrom(offset);
    }

    @Override
    public long minBytesFrom(long offset) {
        return log.minSizeBytesFrom(offset);
    }

    @Override
    public CompletableFuture<RemoteLog.Block> read(long offset, int maxBytes) {
        Executor loop = source.loop()::post;
        return CompletableFuture.supplyAsync(() -> startRead(offset, maxBytes), loop)
                .thenCompose(reading -> reading);
    }

    private CompletableFuture<RemoteLog.Block> startRead(long offset, int maxBytes) {
        if (isClosed || !source.isLeader()) {
            return CompletableFuture.failedFuture(notLeading());
        }
        // A manifest is never truncated, so only committed and decided records are uploaded (O3).
        long stableOffset = source.lastStableOffset();
        AbortedRanges.View ranges = source.aborted().view();
        return FileWork.on(source.runtime().backlog().threads(), () -> {
            ColdRead read = ColdRead.ofFiles(source, offset, maxBytes, stableOffset, ranges, ReadCache.NONE);
            if (isClosed) { // As a follower, the replica may have truncated its log meanwhile.
                read.release();
                throw notLeading();
            }
            return read;
        });
    }

    @Override
    public CompletableFuture<Long> crcBefore(long endOffset) {
        return FileWork.on(source.runtime().coldReads(), () -> {
            ByteBuf read =
                    log.read(endOffset - 1, 1, Long.MAX_VALUE, source.runtime().allocator());
            try {
                if (isClosed) {
                    throw notLeading();
                }
                ByteBuffer batch = read.nioBuffer();
                if (batch.hasRemaining() && !LocalLog.isComparable(batch, 0)) {
                    return NOT_COMPARABLE;
                }
                return batch.hasRemaining() && BatchHeader.nextOffset(batch, 0) == endOffset
                        ? Integer.toUnsignedLong(batch.getInt(BatchHeader.CRC_AT))
                        : -1L;
            } finally {
                read.release();
            }
        });
    }

    @Override
    public CompletableFuture<List<OpenTransactions.Open>> openTransactions() {
        return CompletableFuture.supplyAsync(
                () -> partition
                        .shell()
                        .replica
                        .producers()
                        .filter(producers -> !isClosed)
                        .orElseThrow(() -> new CompletionException(notLeading()))
                        .openTransactions(),
                source.loop()::post);
    }

    @Override
    public CompletableFuture<ByteBuffer> producersAt(long endOffset, int bytesMax) {
        long nowMillis = source.loop().nowMillis();
        return FileWork.on(source.runtime().backlog().threads(), () -> {
            ProducerStates states = ProducerReplay.upTo(log, partition.shell().producers, endOffset, nowMillis, true);
            states.release();
            if (isClosed) {
                throw notLeading();
            }
            if (endOffset < log.localStartOffset() || endOffset > log.writtenEndOffset()) {
                throw new LogException(
                        LogException.Kind.OUT_OF_RANGE, "offset " + endOffset + " is not in the log of " + name());
            }
            return states.encodeForReset(endOffset, bytesMax);
        });
    }

    @Override
    public void pin(int millis) {
        source.loop().post(() -> {
            if (millis <= 0) {
                pin.release();
            } else if (!isClosed && source.isLeader() && stableOffset() >= 0) {
                pin.hold(millis);
            }
        });
    }

    @Override
    public long pinnedOffset() {
        return pin.offset();
    }

    private LogException notLeading() {
        return new LogException(
                LogException.Kind.CLOSED, "this node does not lead partition " + name() + " in epoch " + leaderEpoch);
    }
}
