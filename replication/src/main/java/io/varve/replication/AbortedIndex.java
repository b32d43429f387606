// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.netty.buffer.ByteBuf;
import io.varve.record.BatchHeader;
import io.varve.replication.producer.AbortedRanges;
import io.varve.replication.producer.Transactions;
import io.varve.replication.replica.Replica;
import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves a partition's aborted ranges to files, and finds those of a delivery (T16, T18). <i>Confined to the partition loop</i>, except where noted. */
final class AbortedIndex {
    private static final Logger LOG = LoggerFactory.getLogger(AbortedIndex.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String partition;
    private final PartitionLog log;
    private final Replica replica;
    private final PartitionLoop loop;
    private final ProducerOwner owner;
    private final AtomicInteger rebuilds = new AtomicInteger();
    private boolean writing;

    AbortedIndex(ProducerOwner owner, PartitionLog log, Replica replica, PartitionLoop loop) {
        this.partition = owner.partition();
        this.owner = owner;
        this.log = log;
        this.replica = replica;
        this.loop = loop;
    }

    /** Returns null if the log has never had a transaction. */
    AbortedRanges.@Nullable View view() {
        Transactions transactions = replica.transactions();
        return transactions == null ? null : transactions.aborted().view();
    }

    /** Drops the ranges below the log start, and starts to write the files that are due. */
    void endOfTurn() {
        Transactions transactions = replica.transactions();
        if (transactions == null || !(replica.role() == Role.LEADING || replica.role() == Role.FOLLOWING)) {
            return;
        }
        AbortedRanges ranges = transactions.aborted();
        ranges.dropBelow(log.durableStartOffset()); // A crash can revert a start that is not durable.
        long highWatermark = replica.highWatermark();
        if (!writing && ranges.isFileDue(highWatermark)) {
            writing = true;
            AbortedRanges.View view = ranges.view();
            var unused = log.changeAfterFlush(() -> write(view, highWatermark))
                    .whenComplete((files, failure) -> loop.post(() -> written(ranges, files, failure)));
        }
    }

    /** Runs as a change of the log. */
    private List<AbortedRanges.File> write(AbortedRanges.View view, long highWatermark) throws LogException {
        List<AbortedRanges.File> due = view.dueFiles(highWatermark);
        for (AbortedRanges.File file : due) {
            log.abortedFiles().write(file.startOffset(), file.endOffset(), view.contentOf(file));
        }
        return due;
    }

    private void written(AbortedRanges ranges, List<AbortedRanges.File> files, @Nullable Throwable failure) {
        if (failure == null) {
            ranges.moveToFiles(files); // After a truncation, the replica has other ranges and no longer uses these.
            writing = false;
        } else if (replica.role() != Role.CLOSED) {
            LOG.warn(
                    "partition {}: could not write the aborted transactions to disk, so they stay in memory: {}",
                    partition,
                    failure.getMessage());
            loop.schedule(RETRY_NANOS, () -> writing = false);
        }
    }

    /** Compaction has removed all aborted records below {@code offset}. */
    void recordsRemoved(long offset) {
        Transactions transactions = replica.transactions();
        if (transactions == null
                || offset > replica.highWatermark()
                || !(replica.role() == Role.LEADING || replica.role() == Role.FOLLOWING)) {
            return;
        }
        transactions.aborted().dropBelow(offset);
        // A file that cannot be deleted is retried after the next compaction pass.
        var unused = log.changeAfterFlush(() -> deleteUpTo(offset));
    }

    /** Runs as a change of the log. */
    private long deleteUpTo(long offset) throws LogException {
        for (long endOffset : log.abortedFiles().endOffsets()) {
            if (endOffset <= offset) {
                log.abortedFiles().delete(endOffset);
            }
        }
        return offset;
    }

    /**
     * Returns the ranges that have records or their marker among {@code batches}, ascending by first offset. It blocks on files, so no loop may call it.
     *
     * @param toOffset the end of the batches, which is at most the last stable offset at the time of the view
     */
    List<AbortedRange> among(ByteBuf batches, long fromOffset, long toOffset, AbortedRanges.View view)
            throws LogException {
        List<AbortedRange> overlapping = new ArrayList<>();
        for (AbortedRanges.File file : view.files(fromOffset, toOffset)) {
            overlapping.addAll(read(file, fromOffset, toOffset));
        }
        overlapping.addAll(view.inMemory(fromOffset, toOffset));
        return withRecords(batches, overlapping);
    }

    /** Counts the replays for lost files. A replay finds no range for batches that were read before it and compacted since. Any thread may call it. */
    int rebuilds() {
        return rebuilds.get();
    }

    /** As {@link #among}, without blocking, for a view that {@link AbortedRanges.View#isInMemoryFrom is in memory} from {@code fromOffset}. */
    static List<AbortedRange> amongRecent(ByteBuf batches, long fromOffset, long toOffset, AbortedRanges.View view) {
        return withRecords(batches, view.inMemory(fromOffset, toOffset));
    }

    private List<AbortedRange> read(AbortedRanges.File file, long fromOffset, long toOffset) throws LogException {
        try {
            return log.abortedFiles().read(file.startOffset(), file.endOffset(), fromOffset, toOffset);
        } catch (LogException e) {
            if (e.kind() != LogException.Kind.DAMAGED) {
                throw e;
            }
            return rebuild(file, fromOffset, toOffset);
        }
    }

    /** Rebuilds a damaged file from the log (T18). Readers that need the same file wait for one replay. */
    private synchronized List<AbortedRange> rebuild(AbortedRanges.File file, long fromOffset, long toOffset)
            throws LogException {
        requireRetained(fromOffset);
        try {
            return log.abortedFiles().read(file.startOffset(), file.endOffset(), fromOffset, toOffset);
        } catch (LogException e) {
            LOG.info(
                    "partition {}: rebuilding the aborted transactions below offset {} from the log: {}",
                    partition,
                    file.endOffset(),
                    e.getMessage());
        }
        long localStart = log.localStartOffset();
        List<AbortedRange> ranges = ProducerReplay.aborted(log, owner, file);
        rebuilds.incrementAndGet(); // before another reader can find the file
        requireRetained(fromOffset);
        if (log.localStartOffset() == localStart) {
            try {
                // The ranges below the log start are unknown, which matters only if a crash reverts that start.
                boolean isComplete = localStart <= Math.max(file.startOffset(), log.durableStartOffset());
                if (isComplete) {
                    log.abortedFiles().write(file.startOffset(), file.endOffset(), ranges);
                }
            } catch (LogException e) {
                LOG.warn(
                        "partition {}: could not store the rebuilt aborted transactions: {}",
                        partition,
                        e.getMessage());
            }
        }
        return ranges.stream()
                .filter(range -> range.markerOffset() >= fromOffset && range.firstOffset() < toOffset)
                .toList();
    }

    /** A replay cannot find the ranges of batches that retention deleted after they were read. */
    private void requireRetained(long offset) throws LogException {
        if (offset < log.logStartOffset()) {
            throw new LogException(
                    LogException.Kind.OUT_OF_RANGE,
                    "offset " + offset + " is below the log start offset " + log.logStartOffset());
        }
    }

    /**
     * A range can outlive its marker in a compacted log. A Kafka consumer that is told of such a range would drop the producer's later records, so
     * only ranges with records or with their marker are listed. Some clients fail at an abort marker that ends no listed range.
     */
    static List<AbortedRange> withRecords(ByteBuf batches, List<AbortedRange> byMarkerOffset) {
        if (byMarkerOffset.isEmpty()) {
            return List.of();
        }
        Map<Long, ArrayDeque<AbortedRange>> byProducer = new HashMap<>();
        for (AbortedRange range : byMarkerOffset) {
            byProducer
                    .computeIfAbsent(range.producerId(), id -> new ArrayDeque<>(2))
                    .add(range);
        }
        List<AbortedRange> found = new ArrayList<>();
        for (int at = batches.readerIndex();
                at < batches.writerIndex();
                at += BatchHeader.PREFIX_BYTES + batches.getInt(at + BatchHeader.LENGTH_AT)) {
            ArrayDeque<AbortedRange> ranges = byProducer.get(batches.getLong(at + BatchHeader.PRODUCER_ID_AT));
            if (ranges == null || batches.getInt(at + BatchHeader.RECORD_COUNT_AT) == 0) {
                continue;
            }
            long baseOffset = batches.getLong(at + BatchHeader.BASE_OFFSET_AT);
            while (!ranges.isEmpty() && ranges.getFirst().markerOffset() < baseOffset) {
                ranges.removeFirst();
            }
            if (!ranges.isEmpty() && ranges.getFirst().firstOffset() <= baseOffset) {
                found.add(ranges.removeFirst());
            }
        }
        found.sort(Comparator.comparingLong(AbortedRange::firstOffset));
        return found;
    }
}
