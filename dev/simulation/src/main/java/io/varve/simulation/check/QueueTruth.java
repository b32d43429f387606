// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.scan.BatchScanner;
import io.varve.queue.state.QueueStates;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The contents of the batches of a run with queues, and what the committed logs say about each queue. */
final class QueueTruth {
    private static final int BATCH_BYTES_MAX = 1 << 20;

    /**
     * A committed record of a partition that a queue reads.
     *
     * @param dueMillis 0 without the header
     * @param outcome COMMITTED if it belongs to no transaction
     */
    record Stored(
            long batchId,
            boolean isControl,
            @Nullable ByteBuffer key,
            long dueMillis,
            TransactionTruth.Outcome outcome) {}

    /** The originals of one batch of dead letters. */
    record Copies(QueuePartition partition, List<Long> offsets) {}

    final Map<String, QueueSettings> settings = new TreeMap<>();
    final Map<Long, Copies> copies = new HashMap<>();
    final Map<LogId, Set<Long>> compacted = new HashMap<>();
    final Map<String, Long> counts = new TreeMap<>();

    /** The partitions in which a leader went on committing after an unclean election had deposed it. */
    final Set<LogId> diverged = new HashSet<>();

    /** The highest value that any node has read from its wall clock. */
    long latestWallMillis;

    private final Evidence evidence;
    private final Map<Long, List<LogRecord>> records = new HashMap<>();
    private final Set<Long> stateBatches = new HashSet<>();
    private final Map<QueuePartition, QueueHistory> histories = new LinkedHashMap<>();
    private final Map<String, Set<UUID>> topicIds = new HashMap<>();

    QueueTruth(Evidence evidence) {
        this.evidence = evidence;
    }

    QueueHistory history(QueuePartition partition) {
        return histories.computeIfAbsent(
                partition,
                absent -> new QueueHistory(partition, Objects.requireNonNull(settings.get(partition.queue()))));
    }

    Collection<QueueHistory> histories() {
        return histories.values();
    }

    void count(String what, long times) {
        counts.merge(what, times, Long::sum);
    }

    // ---- batches

    void staged(long batchId, ByteBuffer batch, boolean isState) {
        if (settings.isEmpty() || records.containsKey(batchId)) {
            return;
        }
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        List<LogRecord> found = new ArrayList<>();
        BatchReader.of(copy, BATCH_BYTES_MAX).forEachRemaining(found::add);
        records.put(batchId, found);
        if (isState) {
            stateBatches.add(batchId);
        }
    }

    /** Returns the records of a batch of {@code __queue_state}, and nothing for any other batch. */
    List<LogRecord> stateRecords(long batchId) {
        return stateBatches.contains(batchId) ? Objects.requireNonNull(records.get(batchId)) : List.of();
    }

    /** Whether this is a batch of queue state or of dead letters, which no client sends. */
    boolean isWrittenByNode(long batchId) {
        return stateBatches.contains(batchId) || copies.containsKey(batchId);
    }

    /** Returns null if the offset is not committed. */
    @Nullable
    Stored record(LogId id, long offset) {
        MirrorLog log = evidence.partition(id).committed;
        if (offset >= log.endOffset()) {
            return null;
        }
        BatchSeen batch = log.at(log.countBelow(offset));
        TransactionTruth.Write write = evidence.transactions.writes(id).byOffset.get(batch.baseOffset());
        TransactionTruth.Outcome outcome = write == null ? TransactionTruth.Outcome.COMMITTED : write.outcome;
        List<LogRecord> ofBatch = Objects.requireNonNull(records.get(batch.batchId()));
        if (ofBatch.isEmpty()) {
            return new Stored(batch.batchId(), true, null, 0, outcome);
        }
        LogRecord record = ofBatch.get((int) (offset - batch.baseOffset()));
        return new Stored(batch.batchId(), false, record.key(), dueMillis(record), outcome);
    }

    private static long dueMillis(LogRecord record) {
        for (RecordHeader header : record.headers()) {
            ByteBuffer value = header.value();
            if (value != null && header.key().equals(BatchScanner.DELIVER_AT_HEADER)) {
                return Long.parseLong(
                        StandardCharsets.UTF_8.decode(value.duplicate()).toString());
            }
        }
        return 0;
    }

    /**
     * Whether the offset is committed, and a core could tell its record from one that an unclean election has lost. It cannot if the new leader's log
     * has an uncommitted tail of an older epoch there, because the head stores only the epoch of the last record read (Q18).
     */
    boolean isDistinguishable(LogId id, long offset) {
        PartitionTruth partition = evidence.partition(id);
        MirrorLog log = partition.committed;
        return offset < log.endOffset() && !partition.wasForgiven(offset, log.epochAt(log.countBelow(offset)));
    }

    /** Whether retention or a trim may have deleted the record. */
    boolean isExpired(QueueHistory history, long offset) {
        return offset < evidence.partition(history.log).decidedStart;
    }

    /** Whether the record may have expired, or a leader has found it compacted away. */
    boolean isGone(QueueHistory history, long offset) {
        return isExpired(history, offset)
                || compacted.getOrDefault(history.log, Set.of()).contains(offset);
    }

    // ---- exemptions

    void imageCommitted(MetadataImage image) {
        if (!settings.isEmpty()) {
            for (TopicImage topic : image.topics().all()) {
                topicIds.computeIfAbsent(topic.name(), name -> new HashSet<>()).add(topic.id());
            }
        }
    }

    /** Whether the partition was deleted at some time, or an unclean election has given up records that a leader had committed. */
    boolean isUnclean(LogId id) {
        return evidence.transactions.isLost(id) || diverged.contains(id);
    }

    /** Whether the queue's stored state may have been lost or rolled back, so that nothing is promised. */
    boolean isStateLost(QueueHistory history) {
        return evidence.transactions.wasDeleted(history.log)
                || isUnclean(QueueStates.TOPIC.name(), QueueStates.TOPIC.shardOf(history.partition.queue()));
    }

    /** Whether only the checks at the end of the run apply, because offsets may have been used twice (Q18). */
    boolean isExempt(QueueHistory history) {
        return isStateLost(history) || isUnclean(history.log);
    }

    /** Whether dead letters may have been lost or written twice (Q12). They go to partition 0. */
    boolean areCopiesLost(QueueHistory history) {
        String topic = history.settings.deadLetterTopic();
        return topic != null && isUnclean(topic, 0);
    }

    private boolean isUnclean(String topic, int partition) {
        for (UUID id : topicIds.getOrDefault(topic, Set.of())) {
            if (isUnclean(new LogId(id, partition))) {
                return true;
            }
        }
        return false;
    }
}
