// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.coordinator.core.Entry;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.StoredDecision;
import io.varve.proto.coordinator.v1.StoredPartitions;
import io.varve.proto.coordinator.v1.StoredProducer;
import io.varve.proto.coordinator.v1.TransactionRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A record of the coordinator's log, and its encoding as a {@link TransactionRecord}. <i>Immutable.</i>
 *
 * @param state null for a tombstone
 */
record IdRecord(String id, @Nullable IdState state) implements Entry {
    private static final int VERSION = 1;

    @Override
    public byte[] key() {
        return id.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte @Nullable [] value() {
        return state == null ? null : encode(state).toByteArray();
    }

    /** @throws IllegalArgumentException if this release cannot read the record */
    static IdRecord decode(long offset, ByteBuffer key, @Nullable ByteBuffer value) {
        String id = StandardCharsets.UTF_8.decode(key.duplicate()).toString();
        try {
            return new IdRecord(
                    id, value == null ? null : decode(offset, TransactionRecord.parseFrom(value.duplicate())));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the record at offset " + offset + " is not a transaction record", e);
        }
    }

    private static TransactionRecord encode(IdState state) {
        TransactionRecord.Builder record = TransactionRecord.newBuilder()
                .setVersion(VERSION)
                .setState(state.state())
                .setProducer(encode(state.producer()))
                .setTimeoutMs(state.timeoutMillis())
                .setStartTimeMs(state.current().startMillis())
                .setLastUpdateTimeMs(state.updatedMillis())
                .setAddedByWrite(state.current().addedByWrite())
                .setUncleanEpoch(state.uncleanEpoch());
        Map<UUID, List<Integer>> byTopic = new LinkedHashMap<>();
        for (PartitionId one : state.current().partitions()) {
            byTopic.computeIfAbsent(one.topicId(), topic -> new ArrayList<>()).add(one.partition());
        }
        byTopic.forEach((topic, partitions) -> record.addPartitions(
                StoredPartitions.newBuilder().setTopicId(Uuids.toBytes(topic)).addAllPartitions(partitions)));
        ProducerIdAndEpoch previous = state.previous();
        if (previous != null) {
            record.setPrevious(encode(previous));
        }
        Decision decision = state.decision();
        if (decision != null) {
            record.setDecision(StoredDecision.newBuilder()
                    .setWriter(encode(decision.writer()))
                    .setNext(encode(decision.next()))
                    .setCommit(decision.commit())
                    .setCause(decision.cause()));
        }
        return record.build();
    }

    private static StoredProducer encode(ProducerIdAndEpoch producer) {
        return StoredProducer.newBuilder()
                .setId(producer.id())
                .setEpoch(producer.epoch())
                .build();
    }

    private static IdState decode(long offset, TransactionRecord record) {
        if (record.getVersion() != VERSION) {
            throw new IllegalArgumentException("the record at offset " + offset + " has version " + record.getVersion()
                    + ", but this release reads version " + VERSION);
        }
        List<PartitionId> partitions = new ArrayList<>();
        for (StoredPartitions topic : record.getPartitionsList()) {
            UUID topicId = Uuids.fromBytes(topic.getTopicId());
            topic.getPartitionsList().forEach(partition -> partitions.add(new PartitionId(topicId, partition)));
        }
        StoredDecision decision = record.getDecision();
        return new IdState(
                record.getState(),
                decode(record.getProducer()),
                record.hasPrevious() ? decode(record.getPrevious()) : null,
                record.getTimeoutMs(),
                record.getLastUpdateTimeMs(),
                new IdState.Transaction(record.getStartTimeMs(), List.copyOf(partitions), record.getAddedByWrite()),
                record.hasDecision()
                        ? new Decision(
                                decode(decision.getWriter()),
                                decode(decision.getNext()),
                                decision.getCommit(),
                                decision.getCause(),
                                offset)
                        : null,
                record.getUncleanEpoch());
    }

    private static ProducerIdAndEpoch decode(StoredProducer producer) {
        return new ProducerIdAndEpoch(producer.getId(), (short) producer.getEpoch());
    }
}
