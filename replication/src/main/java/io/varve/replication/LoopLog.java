// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.replication.port.ReplicaLog;
import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.FileWork;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link PartitionLog} to the replica's loop. It adds staged batches to the tail cache, and delivers the results of disk
 * operations as events of the loop. <i>Confined to the partition loop.</i>
 */
final class LoopLog implements ReplicaLog {
    private final PartitionLog log;
    private final Tiers tiers;
    private final LogTail tail;
    private final ProducerOwner producers;
    private final PartitionLoop loop;
    private final PartitionRuntime runtime;
    private final ProducerSnapshotter snapshots;
    private final BooleanSupplier checksProducers;
    private final Runnable afterCompletion;
    private boolean tailHasTransactions;

    /** @param afterCompletion runs after each completion, in the same event */
    LoopLog(
            ProducerOwner producers,
            Tiers tiers,
            LogTail tail,
            PartitionLoop loop,
            PartitionRuntime runtime,
            ProducerSnapshotter snapshots,
            Runnable afterCompletion,
            BooleanSupplier checksProducers) {
        this.checksProducers = checksProducers;
        this.log = tiers.log();
        this.tiers = tiers;
        this.tail = tail;
        this.producers = producers;
        this.loop = loop;
        this.runtime = runtime;
        this.snapshots = snapshots;
        this.afterCompletion = afterCompletion;
        // Batches age from their arrival if their timestamps are older, so the log notes it from now on (K11).
        log.arrivals().measure();
    }

    @Override
    public Arrivals arrivals() {
        log.arrivals().note(loop.clock().ages(), loop.nowMillis());
        return log.arrivals().known().arrivals();
    }

    @Override
    public int adoptions() {
        return log.arrivals().adoptions();
    }

    @Override
    public void adopt(int leaderEpoch, Arrivals arrivals) {
        log.arrivals().adopt(leaderEpoch, arrivals);
    }

    @Override
    public boolean stage(Chunk chunk) {
        long baseOffset = chunk.baseOffset();
        int sizeBytes = chunk.sizeBytes();
        runtime.probe().staging(log.id(), chunk);
        tailHasTransactions |= chunk.isTransactional();
        tail.add(chunk); // Added first, because the log may release the last reference at any time.
        boolean staged = false;
        try {
            staged = log.stage(chunk);
        } finally {
            if (!staged) {
                tail.truncateTo(baseOffset);
            }
        }
        if (staged) {
            snapshots.staged(sizeBytes);
            runtime.probe().staged(log.id());
        }
        return staged;
    }

    @Override
    public @Nullable Chunk tail(long offset) {
        return tail.find(offset);
    }

    @Override
    public void assignEpoch(int leaderEpoch, long startOffset) {
        log.assignEpoch(leaderEpoch, startOffset);
    }

    @Override
    public void checkpointHighWatermark(long highWatermark) {
        log.checkpointHighWatermark(highWatermark);
    }

    @Override
    public boolean failed() {
        return log.failure().isPresent();
    }

    @Override
    public List<Hole> holes() {
        return log.holes();
    }

    @Override
    public List<EpochEntry> epochChain() {
        return log.epochChain();
    }

    @Override
    public long tombstoneHorizon() {
        return log.tombstoneHorizon();
    }

    @Override
    public long durableStartOffset() {
        return log.durableStartOffset();
    }

    @Override
    public long logStartOffset() {
        return log.logStartOffset();
    }

    @Override
    public boolean spansStore() {
        return tiers.spansStore();
    }

    @Override
    public long stagedEndOffset() {
        return log.stagedEndOffset();
    }

    @Override
    public long writtenEndOffset() {
        return log.writtenEndOffset();
    }

    @Override
    public long flushedEndOffset() {
        return log.flushedEndOffset();
    }

    @Override
    public long stagedBytes() {
        return log.stagedBytes();
    }

    @Override
    public long sizeBytes() {
        return log.sizeBytes();
    }

    @Override
    public void truncateTo(long offset, Done done) {
        tail.truncateTo(offset);
        runtime.probe().cutting(log.id(), offset);
        snapshots.cutting();
        complete(log.truncateTo(offset), done, end -> runtime.probe().cut(log.id(), end));
    }

    @Override
    public void resetTo(long offset, @Nullable ByteBuffer encodedProducers, boolean keepsOld, Done done) {
        tail.clear();
        runtime.probe().cutting(log.id(), 0);
        snapshots.cutting();
        complete(log.resetTo(offset, encodedProducers, keepsOld), done, end -> {
            snapshots.rebuilt(offset, 0);
            runtime.probe().begunAnew(log.id(), offset);
        });
    }

    @Override
    public void reopen(Done done) {
        snapshots.cutting();
        complete(
                log.failure().isPresent() ? log.reopen() : CompletableFuture.completedFuture(log.stagedEndOffset()),
                done,
                end -> runtime.probe().reopened(log.id()));
    }

    @Override
    public void moveStart(long offset, long highWatermark, boolean durably, Done done) {
        if (durably) {
            runtime.probe().startDecided(log.id(), Math.min(offset, highWatermark));
        }
        advanceStart(() -> Math.min(offset, highWatermark), loop.clock().ages(), highWatermark, durably, done);
    }

    @Override
    public void retain(Ages ages, long highWatermark, Done done) {
        advanceStart(
                () -> {
                    long to = tiers.retentionStart(ages, highWatermark);
                    runtime.probe().startDecided(log.id(), to);
                    return to;
                },
                ages,
                highWatermark,
                false,
                done);
    }

    /**
     * Stores the producer state at the target, and moves the start there. If the disk has no room for that state, the start moves to an existing
     * snapshot instead, and the change fails, so that its retry finds the space that this has freed (H15).
     */
    private void advanceStart(FileWork<Long> target, Ages ages, long highWatermark, boolean durably, Done done) {
        boolean checked = checksProducers.getAsBoolean();
        var fullDisk = new AtomicReference<LogException>();
        FileWork<FileWork<Long>> replay = () -> {
            long to = target.run();
            FileWork<Long> store = replayUpTo(to, ages, checked);
            return () -> {
                try {
                    return store.run();
                } catch (LogException e) {
                    if (e.kind() != LogException.Kind.DISK_FULL) {
                        throw e;
                    }
                    fullDisk.set(e);
                    return LogStarts.newestSnapshot(log, to);
                }
            };
        };
        CompletableFuture<Long> moved = snapshots.storeReplayed(
                replay, log::logStartOffset, work -> log.advanceLogStart(work, highWatermark, durably));
        complete(
                moved.thenCompose(_ -> fullDisk.get() == null ? moved : CompletableFuture.failedFuture(fullDisk.get())),
                done);
    }

    /** A failure is thrown by the change, which knows whether a truncation has caused it. */
    private FileWork<Long> replayUpTo(long offset, Ages ages, boolean checked) {
        try {
            return LogStarts.keepProducers(log, producers, offset, ages, checked);
        } catch (LogException e) {
            return () -> {
                throw e;
            };
        }
    }

    @Override
    public void checkpointStart(Done done) {
        complete(log.advanceLogStart(log::logStartOffset, Long.MAX_VALUE, true), done);
    }

    @Override
    public void keepProducers(ByteBuffer encoded, Done done) {
        long start = log.logStartOffset();
        complete(
                log.change(() -> {
                    log.writeProducerSnapshot(start, encoded);
                    return start;
                }),
                done);
    }

    @Override
    public void startingPoint(long offset, StartCompletion completion) {
        long nowMillis = loop.nowMillis();
        boolean checked = checksProducers.getAsBoolean();
        var unused = FileWork.on(
                        runtime.coldReads(),
                        () -> LogStarts.at(log, producers, offset, runtime.allocator(), nowMillis, checked))
                .whenComplete((point, failure) -> post(() -> {
                    if (failure == null) {
                        completion.found(point.offset(), point.producers(), point.complete());
                    } else {
                        completion.failed(kindOf(failure) == LogException.Kind.DAMAGED);
                    }
                }));
    }

    private void complete(CompletableFuture<Long> change, Done done) {
        complete(change, done, end -> {});
    }

    private void complete(CompletableFuture<Long> change, Done done, LongConsumer before) {
        var unused = change.whenComplete((end, failure) -> post(() -> {
            if (failure == null) {
                before.accept(end);
                done.done(end);
            } else {
                done.failed(kindOf(failure), String.valueOf(causeOf(failure).getMessage()));
            }
        }));
    }

    @Override
    public void replayProducers(ProducersDone done) {
        if (tailHasTransactions) {
            // A replay finds no range for aborted batches that compaction removed from the files (I33).
            tail.clear();
            tailHasTransactions = false;
        }
        long nowMillis = loop.nowMillis();
        boolean checked = checksProducers.getAsBoolean();
        var unused = FileWork.on(runtime.coldReads(), () -> ProducerReplay.of(log, producers, nowMillis, checked))
                .whenComplete((replay, failure) -> post(() -> {
                    if (failure == null) {
                        snapshots.rebuilt(replay.fromOffset(), replay.bytes());
                        producers.replayed(replay.states());
                        done.replayed(replay.states());
                    } else {
                        done.failed(
                                kindOf(failure), String.valueOf(causeOf(failure).getMessage()));
                    }
                }));
    }

    @Override
    public void read(long offset, int maxBytes, ReadCompletion completion) {
        var unused = FileWork.on(
                        runtime.coldReads(),
                        () -> Chunk.split(log.read(offset, maxBytes, log.writtenEndOffset(), runtime.allocator())))
                .whenComplete((chunks, failure) -> post(() -> {
                    if (failure == null) {
                        completion.read(chunks);
                    } else {
                        completion.failed();
                    }
                }));
    }

    private void post(Runnable completion) {
        loop.post(() -> {
            completion.run();
            afterCompletion.run();
        });
    }

    private static LogException.Kind kindOf(Throwable failure) {
        return causeOf(failure) instanceof LogException known ? known.kind() : LogException.Kind.IO;
    }

    private static Throwable causeOf(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
