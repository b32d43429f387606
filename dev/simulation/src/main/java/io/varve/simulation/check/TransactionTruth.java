// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.GroupRecord;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.coordinator.v1.StoredProducer;
import io.varve.proto.coordinator.v1.TransactionRecord;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.TransactionMarker;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What producers did in their transactions, and what the committed logs say about them. */
final class TransactionTruth {
    private static final int BATCH_BYTES_MAX = 1 << 20;

    enum Outcome {
        UNDECIDED,
        COMMITTED,
        ABORTED;

        static Outcome of(boolean commit) {
            return commit ? COMMITTED : ABORTED;
        }
    }

    /** The input offsets whose output a transaction holds. */
    record Input(LogId id, long from, long to) {}

    /** One transaction as its producer sees it. */
    static final class Transaction {
        final int number;
        final String id;
        final ProducerIdAndEpoch producer;
        final boolean isV2;
        final boolean beganAfterFaults;
        /** The partitions that the coordinator's committed records list. */
        final Set<LogId> partitions = new HashSet<>();
        /** The partitions in which a permitted loss has affected its writes or their marker. */
        final Set<LogId> lostIn = new HashSet<>();

        /** The outcome in the coordinator's committed records. */
        Outcome decision = Outcome.UNDECIDED;

        long decisionOffset = Long.MAX_VALUE;

        @Nullable
        Input input;

        boolean hasStoredOffsets;
        boolean isCommitRequested;
        boolean isCommitRefused;
        boolean hasUnansweredRequest;
        /** Whether a delayed request of a V1 producer has opened it again after its decision (T8). */
        boolean isReopened;

        Transaction(int number, String id, ProducerIdAndEpoch producer, boolean isV2, boolean beganAfterFaults) {
            this.number = number;
            this.id = id;
            this.producer = producer;
            this.isV2 = isV2;
            this.beganAfterFaults = beganAfterFaults;
        }

        @Override
        public String toString() {
            return (isV2 ? "V2" : "V1") + " transaction " + number + " of " + id + " (" + producer + ")";
        }
    }

    /** A committed transactional batch. Its outcome is that of its producer's next marker in the same partition. */
    static final class Write {
        final BatchSeen batch;
        final Transaction transaction;
        Outcome outcome = Outcome.UNDECIDED;

        /** The offset of its marker, or its own while it has none. */
        long lastOffset;

        Write(BatchSeen batch, Transaction transaction) {
            this.batch = batch;
            this.transaction = transaction;
            this.lastOffset = batch.baseOffset();
        }

        @Override
        public String toString() {
            return "batch " + batch + " of " + transaction;
        }
    }

    /** The transactional batches of one partition. */
    static final class Writes {
        final Map<Long, Write> byOffset = new HashMap<>();
        final Map<Long, List<Write>> openByProducer = new TreeMap<>();

        Stream<Write> open() {
            return openByProducer.values().stream().flatMap(List::stream);
        }
    }

    private final List<Transaction> transactions = new ArrayList<>();
    private final Map<ProducerIdAndEpoch, Transaction> latest = new HashMap<>();
    private final Map<Long, Transaction> byBatch = new HashMap<>();
    private final Map<Long, ByteBuffer> bytes = new HashMap<>();
    private final Map<Long, List<TransactionRecord>> coordinatorBatches = new HashMap<>();
    private final Map<LogId, Writes> writes = new HashMap<>();
    private final LossTracker losses = new LossTracker();
    private final Map<Long, PartitionTruth> shards = new HashMap<>(); // by producer id
    private final Map<Long, Long> lostShardOffsets = new HashMap<>(); // by producer id
    private final Set<UUID> coordinatorTopics = new HashSet<>();
    private final Set<UUID> offsetTopics = new HashSet<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private final Function<LogId, PartitionTruth> partitions;

    TransactionTruth(Function<LogId, PartitionTruth> partitions) {
        this.partitions = partitions;
    }

    // ---- transactions

    int begin(String id, ProducerIdAndEpoch producer, boolean isV2, boolean isAfterFaults) {
        Transaction transaction = new Transaction(transactions.size(), id, producer, isV2, isAfterFaults);
        transactions.add(transaction);
        latest.put(producer, transaction);
        return transaction.number;
    }

    Transaction transaction(int number) {
        return transactions.get(number);
    }

    List<Transaction> transactions() {
        return transactions;
    }

    /** Returns the newest transaction with this identity. A V1 producer begins the next one only after the decision. */
    @Nullable
    Transaction latest(StoredProducer producer) {
        return latest.get(new ProducerIdAndEpoch(producer.getId(), (short) producer.getEpoch()));
    }

    // ---- batches

    void sent(int transaction, long batchId) {
        byBatch.put(batchId, transaction(transaction));
    }

    void staged(long batchId, ByteBuffer batch) {
        if (bytes.containsKey(batchId)) {
            return;
        }
        bytes.put(
                batchId,
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip());
        if (!byBatch.containsKey(batchId) && !BatchHeader.isControl(batch, batch.position())) {
            LogRecord first = BatchReader.of(batch.duplicate(), BATCH_BYTES_MAX).next();
            if (GroupRecord.of(Objects.requireNonNull(first.key()), first.value())
                    instanceof GroupRecord.Position position) {
                String metadata = Objects.requireNonNull(position.stored()).metadata();
                sent(Integer.parseInt(metadata.substring(0, metadata.indexOf(' '))), batchId);
            }
        }
    }

    void stagedByCoordinator(long batchId, ByteBuffer batch) {
        coordinatorBatches.computeIfAbsent(batchId, absent -> decode(batch));
    }

    private static List<TransactionRecord> decode(ByteBuffer batch) {
        List<TransactionRecord> records = new ArrayList<>();
        for (BatchReader reader = BatchReader.of(batch.duplicate(), BATCH_BYTES_MAX); reader.hasNext(); ) {
            ByteBuffer value = reader.next().value();
            try {
                if (value != null) {
                    records.add(TransactionRecord.parseFrom(value));
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a coordinator wrote something other than a transaction record", e);
            }
        }
        return records;
    }

    /** Returns the transaction that wrote this batch, or null. */
    @Nullable
    Transaction writer(long batchId) {
        return byBatch.get(batchId);
    }

    /** Returns the bytes of a transactional batch or a marker, or null. Their offset is that of the first copy that was staged. */
    @Nullable
    ByteBuffer bytes(long batchId) {
        return bytes.get(batchId);
    }

    @Nullable
    TransactionMarker marker(long batchId) {
        ByteBuffer batch = bytes.get(batchId);
        return batch == null ? null : TransactionMarker.decode(batch, 0);
    }

    List<TransactionRecord> coordinatorRecords(long batchId) {
        return coordinatorBatches.getOrDefault(batchId, List.of());
    }

    /** Whether this is a marker or a batch of the coordinator's log, which no client sends. */
    boolean isWrittenByNode(long batchId) {
        return coordinatorBatches.containsKey(batchId) || marker(batchId) != null;
    }

    // ---- partitions

    Writes writes(LogId id) {
        return writes.computeIfAbsent(id, absent -> new Writes());
    }

    /** Takes the partition's next committed batch, and returns the writes that it ends. */
    List<Write> committed(LogId id, BatchSeen batch) {
        Transaction writer = writer(batch.batchId());
        TransactionMarker marker = marker(batch.batchId());
        if (writer != null) {
            if (isUnverified(id, batch, writer)) {
                writer.lostIn.add(id);
            }
            Write write = new Write(batch, writer);
            writes(id).byOffset.put(batch.baseOffset(), write);
            writes(id)
                    .openByProducer
                    .computeIfAbsent(writer.producer.id(), absent -> new ArrayList<>())
                    .add(write);
        } else if (marker != null && writes(id).openByProducer.containsKey(marker.producerId())) {
            List<Write> ended = Objects.requireNonNull(writes(id).openByProducer.remove(marker.producerId()));
            for (Write write : ended) {
                write.outcome = Outcome.of(marker.commit());
                write.lastOffset = batch.baseOffset();
            }
            return ended;
        }
        return List.of();
    }

    /** An unclean election may have cut the partition's committed batches. */
    void cut(PartitionTruth partition) {
        writes(partition.id).byOffset.values().stream()
                .filter(write -> write.lastOffset >= partition.committed.endOffset())
                .forEach(write -> write.transaction.lostIn.add(partition.id));
        writes.remove(partition.id);
        for (int i = 0; i < partition.committed.size(); i++) {
            committed(partition.id, partition.committed.at(i));
        }
    }

    // ---- exemptions

    void imageCommitted(MetadataImage image, Collection<PartitionTruth> all) {
        image.topic(TransactionSettings.TOPIC.name()).ifPresent(topic -> coordinatorTopics.add(topic.id()));
        image.topic(GroupCoordinator.TOPIC).ifPresent(topic -> offsetTopics.add(topic.id()));
        losses.poll(all).forEach(this::lost);
    }

    private void lost(LossTracker.Change change) {
        LogId id = change.partition().id;
        shards.forEach((producerId, shard) -> {
            if (shard == change.partition()) {
                lostShardOffsets.merge(producerId, change.fromOffset(), Math::min);
                count("producers with lost coordinator records");
            }
        });
        if (!change.isTruncation() && !change.partition().deleted) { // It got no markers while it was deleted (T13).
            transactions.stream()
                    .filter(one -> one.partitions.contains(id)
                            || (one.input != null && one.input.id().equals(id)))
                    .forEach(one -> one.lostIn.add(id));
        }
    }

    /** A coordinator has committed a record of this producer id. */
    void issued(PartitionTruth shard, long producerId) {
        shards.put(producerId, shard);
        if (shard.deleted) {
            lostShardOffsets.put(producerId, 0L);
        }
    }

    /** Whether a loss let the write bypass T10: it is in the elected replica's old tail, or it joins a transaction whose marker was lost. */
    private boolean isUnverified(LogId id, BatchSeen batch, Transaction writer) {
        return partitions.apply(id).losses().stream()
                        .anyMatch(loss -> batch.baseOffset() >= loss.fromOffset() && batch.leaderEpoch() < loss.epoch())
                || writes(id)
                        .open()
                        .map(write -> write.transaction)
                        .anyMatch(open -> open.producer.equals(writer.producer) && open.lostIn.contains(id));
    }

    /** Whether the transaction is exempt in this partition, because of a loss or because the partition is deleted. */
    boolean isLost(Transaction transaction, LogId id) {
        return transaction.lostIn.contains(id) || partitions.apply(id).deleted;
    }

    boolean isCoordinatorPartition(LogId id) {
        return coordinatorTopics.contains(id.topicId());
    }

    boolean isOffsetsPartition(LogId id) {
        return offsetTopics.contains(id.topicId());
    }

    /** Whether the transaction's offsets or their marker are lost. */
    boolean areOffsetsLost(Transaction transaction) {
        return transaction.partitions.stream().anyMatch(id -> isOffsetsPartition(id) && isLost(transaction, id));
    }

    /** Whether the coordinator has had a loss that did not spare the decision. This ends with the producer id, which it then replaces (T29). */
    boolean isDecisionLost(Transaction transaction) {
        Long lostFrom = lostShardOffsets.get(transaction.producer.id());
        return lostFrom != null && transaction.decisionOffset >= lostFrom;
    }

    /** Whether atomicity is not promised: after a loss in the coordinator's log, or in the gap of V1 (T8). */
    boolean isExempt(Transaction transaction) {
        return transaction.isReopened || isDecisionLost(transaction);
    }

    // ---- statistics

    void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    Map<String, Long> counts() {
        Map<String, Long> all = new TreeMap<>(counts);
        for (Transaction one : transactions) {
            all.merge(
                    "transactions " + (isExempt(one) || !one.lostIn.isEmpty() ? "exempted" : "checked"), 1L, Long::sum);
        }
        return all;
    }
}
