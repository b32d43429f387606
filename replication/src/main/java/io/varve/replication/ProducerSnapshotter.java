// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerStates;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes periodic snapshots of the producer state next to the log (P41), and orders them with the other changes of its files.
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

    private final String partition;
    private final PartitionLog log;
    private final Executor io;
    private long newestEndOffset;
    private long replayBytes; // the estimated cost of a replay from the newest snapshot
    private CompletableFuture<Void> newest = COMPLETED;

    ProducerSnapshotter(String partition, PartitionLog log, Executor io) {
        this.partition = partition;
        this.log = log;
        this.io = io;
        this.replayBytes = log.sizeBytes(); // How much of the log an earlier snapshot covers is unknown.
    }

    void staged(int sizeBytes) {
        replayBytes += Math.max(Math.min(sizeBytes, BLOCK_BYTES), sizeBytes / FULL_READ_DIVISOR);
    }

    /** Notes that the log was truncated, which has deleted the snapshots beyond its end. */
    void truncated(long endOffset) {
        if (endOffset < newestEndOffset) {
            newestEndOffset = 0;
            replayBytes = log.sizeBytes();
        }
    }

    boolean isWorthwhile() {
        return replayBytes >= REPLAY_BYTES_MIN;
    }

    /**
     * Writes a snapshot of {@code states} as of {@code endOffset}. The log is flushed first, because a snapshot ahead of the log could
     * contain batches that a crash loses. A failure is logged, and only makes the next replay longer.
     */
    CompletableFuture<Void> take(ProducerStates states, long endOffset) {
        replayBytes = 0;
        if (endOffset == newestEndOffset || states.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        newestEndOffset = endOffset;
        ByteBuffer bytes = states.encode();
        newest = newest.thenCompose(none -> log.flush())
                .thenRunAsync(() -> write(endOffset, bytes), io)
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
        CompletableFuture<T> done = newest.thenCompose(none -> log.flush())
                .thenApplyAsync(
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
        CompletableFuture<Long> moved = newest.thenApplyAsync(
                        none -> {
                            try {
                                return preparation.prepare();
                            } catch (LogException e) {
                                throw new CompletionException(e);
                            }
                        },
                        io)
                .thenCompose(move);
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

    private void write(long endOffset, ByteBuffer bytes) {
        try {
            if (log.flushedEndOffset() >= endOffset) {
                log.writeProducerSnapshot(endOffset, bytes);
            }
        } catch (LogException e) {
            throw new CompletionException(e);
        }
    }
}
