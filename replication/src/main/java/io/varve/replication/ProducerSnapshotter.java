// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerStates;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes snapshots of the producer state next to the log, periodically (P41) and after each interval of batches (H19), and orders them with the other changes of its files.
 * <i>Confined to the partition loop</i>; the files are written on the given executor.
 */
final class ProducerSnapshotter {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshotter.class);

    private static final CompletableFuture<Void> COMPLETED = CompletableFuture.completedFuture(null);

    /** A snapshot is worth its file and its flushes once a replay would have to read this many bytes. */
    private static final long REPLAY_BYTES_MIN = 256 << 10;

    /** A replay reads only the headers, which costs at most one block per batch. */
    private static final int BLOCK_BYTES = 8 << 10;

    /** A replay may also read whole batches for their checksums, so 1/16 of a batch's size counts at least: 4 MiB justify a snapshot. */
    private static final int FULL_READ_DIVISOR = 16;

    /** While the disk is this far behind with the snapshots, none is {@link #isDue due}, which bounds their heap. */
    private static final long PENDING_BYTES_MAX = 1 << 20;

    private final String partition;
    private final PartitionLog log;
    private final Executor io;
    private long newestEndOffset;
    private long replayBytes; // the estimated cost of a replay from the newest snapshot
    private long bytesAfterNewest;
    private int newestSizeBytes;
    private final AtomicLong pendingBytes = new AtomicLong(); // lowered by the executor
    private CompletableFuture<Void> newest = COMPLETED;

    ProducerSnapshotter(String partition, PartitionLog log, Executor io) {
        this.partition = partition;
        this.log = log;
        this.io = io;
    }

    void staged(int sizeBytes) {
        replayBytes += Math.max(Math.min(sizeBytes, BLOCK_BYTES), sizeBytes / FULL_READ_DIVISOR);
        bytesAfterNewest += sizeBytes;
    }

    /**
     * Notes that the state was rebuilt. That follows every start, truncation and reset, which may have removed the newest snapshot.
     *
     * @param fromOffset where the replay began
     * @param bytes the size of the replayed batches
     */
    void rebuilt(long fromOffset, long bytes) {
        newestEndOffset = fromOffset;
        replayBytes = bytes;
        bytesAfterNewest = bytes;
    }

    /** Has the next snapshot written even if its state is empty. */
    void requireNext() {
        replayBytes = Math.max(replayBytes, REPLAY_BYTES_MIN);
    }

    /** Whether a periodic snapshot would pay off. */
    boolean isWorthwhile() {
        return replayBytes >= REPLAY_BYTES_MIN;
    }

    /** Whether the log has grown by an interval since the newest snapshot, so that the next one cannot wait (H19). */
    boolean isDue() {
        return bytesAfterNewest >= log.settings().snapshotIntervalBytes(newestSizeBytes)
                && pendingBytes.get() < PENDING_BYTES_MAX;
    }

    /**
     * Writes a snapshot of {@code states} as of {@code endOffset}. The log is flushed first, because a snapshot ahead of the log could
     * contain batches that a crash loses. A failure is logged, and only makes the next replay longer. An empty state is written
     * only if that saves a replay some work.
     */
    CompletableFuture<Void> take(ProducerStates states, long endOffset) {
        boolean isEmpty = states.isEmpty();
        if (isEmpty && !isWorthwhile() && !isDue()) {
            return COMPLETED;
        }
        replayBytes = 0;
        bytesAfterNewest = 0;
        if (endOffset == newestEndOffset) {
            return COMPLETED;
        }
        newestEndOffset = endOffset;
        ByteBuffer bytes = states.encode();
        int sizeBytes = bytes.remaining();
        newestSizeBytes = sizeBytes;
        pendingBytes.addAndGet(sizeBytes);
        newest = newest.thenCompose(none -> log.flush())
                .thenRunAsync(() -> write(endOffset, bytes, isEmpty), io)
                .whenComplete((none, failure) -> pendingBytes.addAndGet(-sizeBytes))
                .exceptionally(failure -> {
                    LOG.warn(
                            "partition {}: could not write the producer snapshot at offset {}: {}",
                            partition,
                            endOffset,
                            failure.getMessage());
                    return null;
                });
        return newest;
    }

    /** Blocking work on the files next to the log. */
    interface FileWork<T> {
        T run() throws LogException;
    }

    /** Flushes the log and then runs {@code work} on the executor, after the pending writes and before any later truncation. */
    <T> CompletableFuture<T> afterFlush(FileWork<T> work) {
        return after(newest.thenCompose(none -> log.flush()), work);
    }

    /** Runs {@code work} on the executor, after the pending writes and before any later truncation. */
    <T> CompletableFuture<T> inOrder(FileWork<T> work) {
        return after(newest, work);
    }

    private <T> CompletableFuture<T> after(CompletableFuture<Void> before, FileWork<T> work) {
        CompletableFuture<T> done = before.thenApplyAsync(
                none -> {
                    try {
                        return work.run();
                    } catch (LogException e) {
                        throw new CompletionException(e);
                    }
                },
                io);
        newest = done.handle((result, failure) -> null);
        return done;
    }

    /** Stores what must be on disk before the log start offset advances, and returns the new offset. */
    interface Preparation {
        long prepare() throws LogException;
    }

    /** Prepares and performs a change of the log start offset, after the pending writes and before any later truncation. */
    CompletableFuture<Long> moveLogStart(Preparation preparation, Function<Long, CompletableFuture<Long>> move) {
        CompletableFuture<Long> moved = inOrder(preparation::prepare).thenCompose(move);
        newest = moved.handle((start, failure) -> null);
        return moved;
    }

    /**
     * Completes when no write or change of the log start offset is pending. A truncation waits for it, so that no snapshot of the removed
     * records is written afterwards (P41).
     */
    CompletableFuture<Void> settled() {
        return newest;
    }

    private void write(long endOffset, ByteBuffer bytes, boolean isEmpty) {
        try {
            // H19: the only copy runs without a damaged snapshot at its start, and its state is then unknown, not
            // empty.
            if (log.flushedEndOffset() >= endOffset && (!isEmpty || LogStarts.isComplete(log, endOffset))) {
                log.writeProducerSnapshot(endOffset, bytes);
            }
        } catch (LogException e) {
            throw new CompletionException(e);
        }
    }
}
