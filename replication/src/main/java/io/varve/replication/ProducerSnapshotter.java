// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.producer.ProducerStates;
import io.varve.storage.FileWork;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the producer state is stored next to the log: periodically (P41) and after each interval of batches (H19). Every write is a
 * {@linkplain PartitionLog#change change of the log}. <i>Confined to the partition loop.</i>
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
    private final Executor coldReads;
    private long newestEndOffset;
    private long replayBytes; // the estimated cost of a replay from the newest snapshot
    private long bytesAfterNewest;
    private int newestSizeBytes;
    private final AtomicLong pendingBytes = new AtomicLong(); // lowered by the log's I/O task
    private final AtomicInteger cuts = new AtomicInteger(); // read by the log's I/O task
    private CompletableFuture<?> lastReplay = COMPLETED;

    ProducerSnapshotter(String partition, PartitionLog log, Executor coldReads) {
        this.partition = partition;
        this.log = log;
        this.coldReads = coldReads;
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
        return log.changeAfterFlush(() -> write(endOffset, bytes, isEmpty))
                .thenAccept(_ -> {})
                .whenComplete((none, failure) -> pendingBytes.addAndGet(-sizeBytes))
                .exceptionally(failure -> {
                    LOG.warn(
                            "partition {}: could not write the producer snapshot at offset {}: {}",
                            partition,
                            endOffset,
                            failure.getMessage());
                    return null;
                });
    }

    private boolean write(long endOffset, ByteBuffer bytes, boolean isEmpty) throws LogException {
        // H19: the only copy runs without a damaged snapshot at its start, and its state is then unknown, not empty.
        boolean isValid = log.flushedEndOffset() >= endOffset && (!isEmpty || LogStarts.isComplete(log, endOffset));
        if (isValid) {
            log.writeProducerSnapshot(endOffset, bytes);
        }
        return isValid;
    }

    /** Must precede each truncation, reset and reopening of the log. */
    void cutting() {
        cuts.incrementAndGet();
    }

    /**
     * Stores a state that must first be replayed. The replay runs beside the log's writes, and returns the work for a change. A failover does
     * not wait for it: if the log is {@linkplain #cutting cut} meanwhile, the state may describe other records, so {@code ifCut} runs instead.
     *
     * <p>One replay runs at a time, up to the end of its change, because a move of the log start offset would delete the batches of another.
     *
     * @param change submits the work to the log
     */
    <T> CompletableFuture<T> storeReplayed(
            FileWork<FileWork<T>> replay, FileWork<T> ifCut, Function<FileWork<T>, CompletableFuture<T>> change) {
        int cutsBefore = cuts.get();
        CompletableFuture<T> stored = lastReplay
                .thenCompose(_ -> FileWork.on(coldReads, replay))
                .thenCompose(store -> change.apply(() -> (cuts.get() == cutsBefore ? store : ifCut).run()));
        lastReplay = stored.exceptionally(_ -> null);
        return stored;
    }
}
