// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory {@link ReplicaLog} of all tests. The test decides when it writes, fails and completes asynchronous calls. It throws if a replica breaks the
 * contract of the real log. *Not thread-safe.*
 */
public final class MemoryLog implements ReplicaLog {
    /** Few, so that catching up takes several reads. */
    private static final int DEFAULT_READ_CHUNKS = 3;

    /** The log holds one reference to each, until {@link #close}. */
    public final List<Chunk> chunks = new ArrayList<>();

    /** The calls that change the log, in order. */
    public final List<String> calls = new ArrayList<>();

    /** Asynchronous calls that wait for {@link #complete}. */
    public final Queue<Runnable> completions = new ArrayDeque<>();

    public final List<Hole> holes = new ArrayList<>();

    public long start;
    public long durableStart; // The start that a restart finds.
    public long tailStart; // Chunks below it are only "on disk".
    public long written;
    public long flushed;
    public long checkpoint;
    public long tombstoneHorizon;
    public long extraStagedBytes;
    public long supersededBytes; // They count for the size of a log that has records.
    public int readChunksMax = DEFAULT_READ_CHUNKS;
    public boolean failed;
    public boolean damaged; // Reads fail.
    public int failedReads;
    public boolean startSnapshotDamaged;
    public boolean lacksRoomForProducers; // A reset with producer state fails.
    public LogException.@Nullable Kind refuseReopen;
    public LogException.@Nullable Kind refuseReplay; // Applies once.
    public Runnable onStaged = () -> {};
    public Consumer<Runnable> executor = completions::add;

    private final List<EpochEntry> chain = new ArrayList<>();

    @Override
    public boolean stage(Chunk chunk) {
        if (failed) {
            chunk.release();
            return false;
        }
        require(
                chunk.baseOffset() == stagedEndOffset() && chunk.leaderEpoch() >= lastEpoch(),
                "I9: epoch " + chunk.leaderEpoch() + " at " + chunk.baseOffset() + ", after epoch " + lastEpoch()
                        + " up to " + stagedEndOffset());
        assignEpoch(chunk.leaderEpoch(), chunk.baseOffset());
        chunks.add(chunk);
        onStaged.run();
        return true;
    }

    @Override
    public long sizeBytes() {
        long bytes = chunks.stream()
                .filter(chunk -> chunk.endOffset() > start)
                .mapToLong(Chunk::sizeBytes)
                .sum();
        return bytes == 0 ? 0 : bytes + supersededBytes;
    }

    @Override
    public void assignEpoch(int leaderEpoch, long startOffset) {
        require(startOffset == stagedEndOffset(), "epoch " + leaderEpoch + " at " + startOffset);
        require(leaderEpoch >= lastEpoch(), "I8: epoch " + leaderEpoch + " begins after epoch " + lastEpoch());
        if (leaderEpoch > lastEpoch()) {
            chain.add(new EpochEntry(leaderEpoch, startOffset));
        }
    }

    private int lastEpoch() {
        return chain.isEmpty() ? 0 : chain.get(chain.size() - 1).leaderEpoch();
    }

    /** Adds flushed batches with these record counts, which are only "on disk". */
    public void preload(int leaderEpoch, int... records) {
        for (int count : records) {
            Chunk chunk = TestBatches.of(count);
            chunk.assign(stagedEndOffset(), leaderEpoch);
            stage(chunk);
        }
        write(true);
        tailStart = written;
    }

    /** Writes everything that is staged, optionally flushes it, and returns whether there was anything to write. */
    public boolean write(boolean flush) {
        boolean more = written < stagedEndOffset();
        written = stagedEndOffset();
        flushed = flush ? written : flushed;
        return more;
    }

    /** Drops what is not written, and rejects chunks until the log is reopened. */
    public void fail() {
        failed = true;
        removeFrom(written);
    }

    /** Simulates a restart that keeps only the batches below this offset. Pending calls never complete. */
    public void restart(long endOffset) {
        start = durableStart;
        cutTo(endOffset);
        completions.clear();
        failed = false;
        write(true);
    }

    /** Completes the oldest asynchronous call, and returns whether there was one. */
    public boolean complete() {
        Runnable next = completions.poll();
        if (next != null) {
            next.run();
        }
        return next != null;
    }

    private void cutTo(long offset) {
        removeFrom(offset);
        chain.removeIf(entry -> entry.startOffset() >= offset);
        long end = stagedEndOffset();
        written = Math.min(written, end);
        flushed = Math.min(flushed, end);
        checkpoint = Math.min(checkpoint, end);
    }

    @Override
    public void truncateTo(long offset, Done done) {
        change("truncateTo " + offset);
        executor.accept(() -> {
            if (failed) {
                done.failed(LogException.Kind.CLOSED, "failed before");
                return;
            }
            cutTo(offset);
            done.done(stagedEndOffset());
        });
    }

    @Override
    public void resetTo(long offset, @Nullable ByteBuffer producers, boolean keepsOld, Done done) {
        change("resetTo " + offset + (producers == null ? "" : " with producers"));
        executor.accept(() -> {
            removeFrom(0);
            chain.clear();
            failed = producers != null && lacksRoomForProducers;
            start = failed ? 0 : offset;
            durableStart = start;
            written = start;
            flushed = start;
            if (failed) {
                done.failed(LogException.Kind.DISK_FULL, "no space");
            } else {
                done.done(offset);
            }
        });
    }

    @Override
    public void moveStart(long offset, long highWatermark, boolean durably, Done done) {
        calls.add("moveStart " + offset + (durably ? " durably" : ""));
        executor.accept(() -> {
            start = Math.max(start, Math.min(offset, highWatermark));
            durableStart = durably ? start : durableStart;
            done.done(start);
        });
    }

    @Override
    public void checkpointStart(Done done) {
        moveStart(start, start, true, done);
    }

    @Override
    public long durableStartOffset() {
        return durableStart;
    }

    @Override
    public void retain(Ages ages, long highWatermark, Done done) {
        moveStart(ages.nowMillis(), highWatermark, false, done);
    }

    @Override
    public void keepProducers(ByteBuffer encoded, Done done) {
        change("keepProducers");
        executor.accept(() -> done.done(start));
    }

    @Override
    public void startingPoint(long offset, StartCompletion completion) {
        executor.accept(
                () -> completion.found(Math.max(offset, start), replayed().encode(), !startSnapshotDamaged));
    }

    @Override
    public void replayProducers(ProducersDone done) {
        change("replay");
        LogException.Kind refused = refuseReplay;
        refuseReplay = null;
        executor.accept(() -> {
            if (refused != null) {
                done.failed(refused, "refused");
            } else {
                done.replayed(replayed());
            }
        });
    }

    public ProducerStates replayed() {
        ProducerStates states = new ProducerStates();
        chunks.forEach(chunk -> states.replay(chunk.nioBuffer(), 0, 0));
        return states;
    }

    @Override
    public void reopen(Done done) {
        calls.add("reopen");
        executor.accept(() -> {
            if (refuseReopen != null) {
                done.failed(refuseReopen, "refused");
                return;
            }
            failed = false;
            flushed = written;
            done.done(written);
        });
    }

    private void change(String call) {
        calls.add(call);
        require(written == stagedEndOffset() || failed, call + " while staged up to " + stagedEndOffset());
    }

    private void removeFrom(long offset) {
        while (!chunks.isEmpty() && chunks.get(chunks.size() - 1).endOffset() > offset) {
            chunks.remove(chunks.size() - 1).release();
        }
    }

    public void close() {
        removeFrom(0);
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new IllegalStateException(what);
        }
    }

    @Override
    public void checkpointHighWatermark(long highWatermark) {
        require(highWatermark <= written, "checkpoint of " + highWatermark + ", written up to " + written);
        checkpoint = highWatermark;
    }

    @Override
    public void read(long offset, int maxBytes, ReadCompletion completion) {
        executor.accept(() -> {
            if (damaged) {
                failedReads++;
                completion.failed();
                return;
            }
            List<Chunk> found = new ArrayList<>();
            int bytes = 0;
            for (Chunk chunk : chunks) {
                if (chunk.endOffset() > offset
                        && chunk.endOffset() <= written
                        && (found.isEmpty() || (found.size() < readChunksMax && bytes < maxBytes))) {
                    bytes += chunk.sizeBytes();
                    found.add(chunk.retain());
                }
            }
            completion.read(found);
        });
    }

    @Override
    public @Nullable Chunk tail(long offset) {
        for (Chunk chunk : chunks) {
            if (offset >= tailStart && chunk.baseOffset() <= offset && offset < chunk.endOffset()) {
                return chunk;
            }
        }
        return null;
    }

    @Override
    public boolean failed() {
        return failed;
    }

    @Override
    public List<EpochEntry> epochChain() {
        return List.copyOf(chain);
    }

    @Override
    public List<Hole> holes() {
        return List.copyOf(holes);
    }

    @Override
    public long tombstoneHorizon() {
        return tombstoneHorizon;
    }

    @Override
    public long logStartOffset() {
        return start;
    }

    @Override
    public long stagedEndOffset() {
        return chunks.isEmpty() ? start : chunks.get(chunks.size() - 1).endOffset();
    }

    @Override
    public long writtenEndOffset() {
        return written;
    }

    @Override
    public long flushedEndOffset() {
        return flushed;
    }

    @Override
    public long stagedBytes() {
        return extraStagedBytes
                + chunks.stream()
                        .filter(chunk -> chunk.endOffset() > written)
                        .mapToLong(Chunk::sizeBytes)
                        .sum();
    }
}
