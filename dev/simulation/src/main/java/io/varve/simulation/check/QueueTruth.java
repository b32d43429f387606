// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.Receipt;
import io.varve.queue.scan.BatchScanner;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import io.varve.record.TransactionMarker;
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
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.LongStream;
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

    /** Receives each partition that has lost records, was deleted or has returned. */
    Consumer<PartitionTruth> onLoss = partition -> {};

    private final Evidence evidence;
    private final Map<Long, List<LogRecord>> records = new HashMap<>();
    private final Set<Long> stateBatches = new HashSet<>();
    private final Map<QueuePartition, QueueHistory> histories = new LinkedHashMap<>();
    private final Map<String, Set<UUID>> topicIds = new HashMap<>();
    private final Map<LogId, Long> seenStarts = new HashMap<>();
    private final LossTracker losses = new LossTracker();

    /** The committed end offset that each unclean election has left, by partition and leader epoch. */
    private final Map<LogId, NavigableMap<Integer, Long>> elections = new HashMap<>();

    QueueTruth(Evidence evidence) {
        this.evidence = evidence;
    }

    QueueHistory history(QueuePartition partition) {
        return histories.computeIfAbsent(
                partition,
                absent -> new QueueHistory(
                        partition,
                        Objects.requireNonNull(settings.get(partition.queue())),
                        id -> evidence.partition(id).backupEnd));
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
        TransactionTruth.Outcome outcome = outcome(id, batch);
        List<LogRecord> ofBatch = recordsOf(batch);
        if (ofBatch.isEmpty()) {
            return new Stored(batch.batchId(), true, null, 0, outcome);
        }
        LogRecord record = ofBatch.get((int) (offset - batch.baseOffset()));
        return new Stored(batch.batchId(), false, record.key(), dueMillis(record), outcome);
    }

    /** No replica has staged a marker that a leader uploaded before a reset (O5). */
    private List<LogRecord> recordsOf(BatchSeen batch) {
        return records.getOrDefault(batch.batchId(), List.of());
    }

    /** Returns the offsets of a range, except those of committed batches without records, because a filler can span billions (X9). */
    LongStream offsets(LogId id, long fromOffset, long endOffset) {
        return LongStream.iterate(
                skipEmpty(id, fromOffset), offset -> offset < endOffset, offset -> skipEmpty(id, offset + 1));
    }

    long skipEmpty(LogId id, long offset) {
        MirrorLog log = evidence.partition(id).committed;
        long next = offset;
        for (int i = log.countBelow(offset);
                i < log.size() && recordsOf(log.at(i)).isEmpty();
                i++) {
            next = log.at(i).endOffset();
        }
        return next;
    }

    private TransactionTruth.Outcome outcome(LogId id, BatchSeen batch) {
        if (!isObservedTransaction(batch)) {
            TransactionTruth.Write write =
                    evidence.transactions.writes(id).byOffset.get(batch.baseOffset());
            return write == null ? TransactionTruth.Outcome.COMMITTED : write.outcome;
        }
        BatchSeen marker = markerOf(id, batch);
        // O29: a queue can read the store while the marker is still being loaded.
        Boolean commits = evidence.partition(id).restoredCommits.get(batch.baseOffset());
        if (marker != null) {
            commits = Objects.requireNonNull(TransactionMarker.decode(bytesOf(marker), 0))
                    .commit();
        } else if (commits == null) {
            return TransactionTruth.Outcome.UNDECIDED;
        }
        return commits ? TransactionTruth.Outcome.COMMITTED : TransactionTruth.Outcome.ABORTED;
    }

    /** The transactions of mirroring and tiering have no coordinator, so only their markers tell their outcomes. */
    private boolean isObservedTransaction(BatchSeen batch) {
        ByteBuffer bytes = evidence.userLogs.bytes(batch.batchId());
        return bytes != null && BatchHeader.isTransactional(bytes, 0) && !BatchHeader.isControl(bytes, 0);
    }

    private @Nullable BatchSeen markerOf(LogId id, BatchSeen data) {
        MirrorLog log = evidence.partition(id).committed;
        for (int i = log.countBelow(data.endOffset()); i < log.size(); i++) {
            if (ends(id, log.at(i), data)) {
                return log.at(i);
            }
        }
        return null;
    }

    /** A restore leaves old batches in the store, and loads their markers under the id of a copy (O29). */
    private boolean ends(LogId id, BatchSeen marker, BatchSeen data) {
        ByteBuffer bytes = bytesOf(marker);
        long writer = BatchHeader.producerId(bytesOf(data), 0);
        long restoredEnd = evidence.partition(id).restoredEnd;
        boolean spansReload = data.baseOffset() < restoredEnd && marker.baseOffset() >= restoredEnd;
        return BatchHeader.isControl(bytes, 0)
                && BatchHeader.producerId(bytes, 0) == (spansReload ? BatchCopy.copiedProducerId(writer) : writer);
    }

    private ByteBuffer bytesOf(BatchSeen batch) {
        return Objects.requireNonNull(evidence.userLogs.bytes(batch.batchId()));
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

    /** Whether retention or a trim may have deleted the record. */
    boolean isExpired(QueueHistory history, long offset) {
        UserLogs.Tiers tiers = evidence.userLogs.tiers();
        return offset
                < (tiers == null
                        ? evidence.partition(history.log).decidedStart
                        : Math.max(tiers.startOffset(history.log), seenStarts.getOrDefault(history.log, 0L)));
    }

    /** During an outage, a leader's log start is ahead of the stored one (O8). A record that is merely remote has not expired (O9). */
    void startSeen(LogId id, long offset) {
        UserLogs.Tiers tiers = evidence.userLogs.tiers();
        if (tiers != null && offset > seenStarts.getOrDefault(id, 0L)) {
            seenStarts.put(id, offset);
            if (offset > tiers.deletableOffset(id)) {
                evidence.report(
                        "I41",
                        id,
                        "a queue is told the log start " + offset + ", but only the records below "
                                + tiers.deletableOffset(id) + " are trimmed or expired");
            }
        }
    }

    /** Whether the record may have expired, or a leader has found it compacted away. */
    boolean isGone(QueueHistory history, long offset) {
        return isExpired(history, offset)
                || compacted.getOrDefault(history.log, Set.of()).contains(offset);
    }

    // ---- exemptions

    void imageCommitted(MetadataImage image) {
        if (settings.isEmpty()) {
            return;
        }
        for (TopicImage topic : image.topics().all()) {
            topicIds.computeIfAbsent(topic.name(), name -> new HashSet<>()).add(topic.id());
        }
        for (PartitionTruth partition : evidence.partitions()) {
            if (partition.uncleanEpoch() > 0) {
                elections
                        .computeIfAbsent(partition.id, id -> new TreeMap<>())
                        .putIfAbsent(partition.uncleanEpoch(), partition.committed.endOffset());
            }
        }
        losses.poll(evidence.partitions()).forEach(this::lost);
    }

    /** A reset to the remote end has given up more than the election did (O5). */
    void reset(PartitionTruth partition) {
        elections
                .computeIfAbsent(partition.id, id -> new TreeMap<>())
                .merge(partition.uncleanEpoch(), partition.committed.endOffset(), Math::min);
    }

    private void lost(LossTracker.Change change) {
        LogId id = change.partition().id;
        for (QueueHistory history : histories()) {
            String target = history.settings.deadLetterTopic();
            if (history.state != null
                    && target != null
                    && topicIds.getOrDefault(target, Set.of()).contains(id.topicId())) {
                history.exemptCopiesInFlight(history.state);
            }
            if (history.log.equals(id) && !change.isTruncation()) { // Q20 deletes the state with its topic.
                history.checkedFromOffset = PartitionTruth.NEVER;
            }
        }
        onLoss.accept(change.partition());
    }

    /** Whether the partition is deleted, or an unclean election has given up records that a leader had committed. */
    boolean isUnclean(LogId id) {
        PartitionTruth partition = evidence.partition(id);
        return partition.deleted || !partition.losses().isEmpty() || diverged.contains(id);
    }

    /** Whether the queue's topic is deleted, or its state was lost and has not been opened since. */
    boolean isStateLost(QueueHistory history) {
        return history.checkedFromOffset == PartitionTruth.NEVER || evidence.partition(history.log).deleted;
    }

    /** Returns the first offset whose record may differ from the one that the leader of this epoch had. */
    long firstReusedOffset(LogId id, int leaderEpoch) {
        NavigableMap<Integer, Long> ends = elections.get(id);
        return ends == null || !isUnclean(id)
                ? PartitionTruth.NEVER
                : ends.tailMap(leaderEpoch, false).values().stream().reduce(PartitionTruth.NEVER, Math::min);
    }

    /** Whether a loss excuses what the committed state says about an offset. */
    boolean isExempt(QueueHistory history, long offset) {
        return isExempt(history, offset, history.comparedEpoch);
    }

    /** Whether a loss excuses what the core that gave out this receipt does with an offset. */
    boolean isExempt(QueueHistory history, long offset, Receipt receipt) {
        return isExempt(history, offset, history.comparedEpochs.getOrDefault(receipt.stateEpoch(), 0));
    }

    boolean isExempt(QueueHistory history, long offset, int comparedEpoch) {
        return isStateLost(history)
                || offset < history.checkedFromOffset
                || offset >= firstReusedOffset(history.log, comparedEpoch)
                || hasChangedUnnoticeably(history, offset);
    }

    /**
     * Whether a loss has changed a record in a way that Q18 cannot notice. Either the elected replica had an uncommitted batch of an older epoch
     * there, or the marker of the record's transaction is lost.
     */
    private boolean hasChangedUnnoticeably(QueueHistory history, long offset) {
        PartitionTruth partition = evidence.partition(history.log);
        if (partition.losses().isEmpty() || offset >= partition.committed.endOffset()) {
            return false;
        }
        BatchSeen batch = partition.committed.at(partition.committed.countBelow(offset));

        return partition.wasForgiven(offset, batch.leaderEpoch())
                || (history.settings.mode().readsCommitted() && hasLostMarker(partition, batch));
    }

    private boolean hasLostMarker(PartitionTruth partition, BatchSeen batch) {
        if (!isObservedTransaction(batch)) {
            TransactionTruth.Transaction writer = evidence.transactions.writer(batch.batchId());
            return writer != null && writer.lostIn.contains(partition.id);
        }
        BatchSeen marker = markerOf(partition.id, batch);
        return partition.losses().stream()
                .filter(loss -> loss.fromOffset() >= batch.endOffset()
                        && (marker == null || loss.fromOffset() <= marker.baseOffset()))
                .flatMap(loss -> loss.batches().stream())
                .anyMatch(lost -> ends(partition.id, lost, batch));
    }
}
