// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Sends the requests of one transactional producer to partition 0 of a topic. Like a client, it retries while the coordinator is busy. */
final class TransactionalProducer {
    private static final int TRIES = 400;

    final String id;
    long producerId = -1;
    short epoch = -1;
    int sequence;
    private final Wire wire;
    private final boolean isV2;

    TransactionalProducer(Wire wire, String id, boolean isV2) {
        this.wire = wire;
        this.id = id;
        this.isV2 = isV2;
    }

    /** Returns a second producer with the same identity, which does not follow this one's later epochs. */
    TransactionalProducer copy() {
        return copy(id);
    }

    TransactionalProducer copy(String otherId) {
        TransactionalProducer copy = new TransactionalProducer(wire, otherId, isV2);
        copy.producerId = producerId;
        copy.epoch = epoch;
        copy.sequence = sequence;
        return copy;
    }

    /** Replaces what differs between clusters and runs. */
    static String stable(String response) {
        return response.replaceAll("producerId=\\d+", "producerId=P").replaceAll("(StartTimeMs|lastTimestamp)=\\d{13}", "$1=T");
    }

    String init() throws Exception {
        return init(5, 60_000);
    }

    /** Sends the current identity if there is one. */
    String init(int version, int timeoutMillis) throws Exception {
        var request = new InitProducerIdRequestData()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(timeoutMillis)
                .setProducerId(producerId)
                .setProducerEpoch(epoch);
        var response = (InitProducerIdResponseData) ask(version, request);
        if (response.errorCode() == 0) {
            adopt(response.producerId(), response.producerEpoch());
        }
        return stable(Wire.text(response));
    }

    /** Returns the errors in the order of the topics, because Kafka answers in the order of a hash table. */
    String add(int version, String... topics) throws Exception {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producerId)
                .setV3AndBelowProducerEpoch(epoch);
        for (String topic : topics) {
            String[] parts = (topic + ":0").split(":");
            request.v3AndBelowTopics()
                    .add(new AddPartitionsToTxnTopic().setName(parts[0]).setPartitions(List.of(Integer.valueOf(parts[1]))));
        }
        var response = (AddPartitionsToTxnResponseData) ask(version, request);
        return request.v3AndBelowTopics().stream()
                .flatMap(topic -> response.resultsByTopicV3AndBelow().find(topic.name()).resultsByPartition().stream())
                .map(result -> Errors.forCode(result.partitionErrorCode()))
                .toList()
                .toString();
    }

    String addOffsets(int version, String group) throws Exception {
        var request = new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group);
        return Wire.text(ask(version, request));
    }

    /** Adds the partition first if the protocol version needs that. */
    String write(String topic, String... values) throws Exception {
        if (!isV2) {
            add(3, topic);
        }
        return produce(topic, values);
    }

    String produce(String topic, String... values) throws Exception {
        return produce(isV2 ? 12 : 11, topic, values);
    }

    String produce(int version, String topic, String... values) throws Exception {
        var records = MemoryRecords.withTransactionalRecords(
                Compression.NONE, producerId, epoch, sequence, Cases.records(Cases.NOW, values));
        String response = wire.askLeader(
                topic, version, Cases.produce(topic, Uuid.ZERO_UUID, 0, -1, records).setTransactionalId(id));
        if (response.contains("NONE")) {
            sequence += values.length;
        }
        return response;
    }

    /** Sends the first batch for a partition that the producer has not written to. */
    String produceFirst(String topic) throws Exception {
        TransactionalProducer first = copy();
        first.sequence = 0;
        return first.produce(topic, "first");
    }

    String commitOffset(String group, String topic, long offset) throws Exception {
        return commitOffset(isV2 ? 5 : 3, group, topic, offset, request -> {});
    }

    String commitOffset(int version, String group, String topic, long offset, Consumer<TxnOffsetCommitRequestData> change)
            throws Exception {
        var partition = new TxnOffsetCommitRequestPartition().setCommittedOffset(offset);
        var request = new TxnOffsetCommitRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setGroupId(group)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic().setName(topic).setPartitions(List.of(partition))));
        change.accept(request);
        return wire.askCoordinator(group, version, request);
    }

    String end(boolean commit) throws Exception {
        return end(isV2 ? 5 : 3, commit);
    }

    /** Returns when the markers are written. */
    String end(int version, boolean commit) throws Exception {
        var request = new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .setCommitted(commit);
        var response = (EndTxnResponseData) ask(version, request);
        if (response.errorCode() == 0) {
            if (version >= 5) {
                adopt(response.producerId(), response.producerEpoch());
            }
            awaitState("Complete");
        }
        return stable(Wire.text(response));
    }

    String describe() throws Exception {
        return stable(Wire.text(ask(0, new DescribeTransactionsRequestData().setTransactionalIds(List.of(id)))));
    }

    String awaitState(String state) throws Exception {
        for (int i = 0; i < TRIES; i++) {
            String description = describe();
            if (description.contains("transactionState='" + state)) {
                return description;
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
        throw new TimeoutException(id + " did not reach the state " + state);
    }

    private void adopt(long nextId, short nextEpoch) {
        producerId = nextId;
        epoch = nextEpoch;
        sequence = 0;
    }

    ApiMessage ask(int version, ApiMessage request) throws Exception {
        String key = id.isEmpty() ? "any" : id; // Varve has no coordinator for the empty id, which every node refuses.
        var find = new FindCoordinatorRequestData().setKeyType((byte) 1).setCoordinatorKeys(List.of(key));
        for (int i = 0; i < TRIES; i++) {
            var found = ((FindCoordinatorResponseData) wire.data(4, find)).coordinators().get(0);
            if (found.errorCode() == 0) {
                ApiMessage response = wire.data(found.host() + ":" + found.port(), version, request);
                if (!response.toString().matches("(?s).*[eE]rrorCode=(14|15|16|51)\\b.*")) {
                    return response;
                }
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
        throw new TimeoutException("the coordinator of " + id + " is not available");
    }
}
