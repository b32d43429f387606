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

/** Keeps the producers' state beside the log now and then (P41). *Confined to the partition loop*; the writing happens on the given pool. */
final class ProducerSnapshotter {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshotter.class);

    private static final CompletableFuture<Void> NOTHING = CompletableFuture.completedFuture(null);

    /** What a replay may have to read before a snapshot is worth a file and its flushes. */
    private static final long REPLAYED_BYTES = 256 << 10;

    /** A replay goes from header to header, and reads one block of a batch however large it is. */
    private static final int BLOCK_BYTES = 8 << 10;

    /** But each producer's first and last batch may be read whole, for their checksums: so 4 MiB are enough, too. */
    private static final int WHOLE_ONE_IN = 16;

    private final String partition;
    private final PartitionLog log;
    private final Executor io;
    private long newestEndOffset;
    private long replayBytes; // since the newest snapshot
    private CompletableFuture<Void> newest = NOTHING;

    ProducerSnapshotter(String partition, PartitionLog log, Executor io) {
        this.partition = partition;
        this.log = log;
        this.io = io;
        this.replayBytes = log.sizeBytes(); // nobody knows how much of it an earlier process has kept
    }

    void staged(int sizeBytes) {
        replayBytes += Math.max(Math.min(sizeBytes, BLOCK_BYTES), sizeBytes / WHOLE_ONE_IN);
    }

    /** The log was cut; snapshots beyond its end have gone with it. */
    void cut(long endOffset) {
        if (endOffset < newestEndOffset) {
            newestEndOffset = 0;
            replayBytes = log.sizeBytes();
        }
    }

    boolean isWorthwhile() {
        return replayBytes >= REPLAYED_BYTES;
    }

    /**
     * Keeps {@code states}, which hold as of {@code endOffset}. The log is flushed up to there first: a snapshot ahead of the log would know batches
     * that a crash took away. A failure is logged and costs only a longer replay.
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

    /** Work on the files beside the log. */
    interface FileWork<T> {
        T run() throws LogException;
    }

    /** Flushes the log and then runs {@code work} on the pool, after what is being written and before the log is cut. */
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

    /** What is kept before the log's start moves, and to where. */
    interface Preparation {
        long prepare() throws LogException;
    }

    /** Prepares a move of the log's start and makes it, after what is being written and before the log is cut. */
    CompletableFuture<Long> moving(Preparation preparation, Function<Long, CompletableFuture<Long>> move) {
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

    /** Completes when nothing is being written and the start does not move: what the log is cut to then must not get a snapshot of before (P41). */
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
