// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.TransactionalProducer;
import io.varve.group.machine.KafkaTransactionalOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;

/** Commits offsets as part of a transaction (T22). Version 3 names the member, version 4 knows TRANSACTION_ABORTABLE, and version 5 is V2. */
public record TxnOffsetCommit(Broker broker) implements Handler<TxnOffsetCommitRequestData> {
    // Each applies from this version on.
    private static final short RETRIES_LOADING = 2;
    private static final short KNOWS_ABORTABLE = 4;
    private static final short V2 = 5;

    @Override
    public void handle(Call call, TxnOffsetCommitRequestData request) {
        short version = call.version();
        TransactionalProducer producer = broker.groups()
                .forTransaction(
                        call.caller(),
                        request.groupId(),
                        request.transactionalId(),
                        request.producerId(),
                        request.producerEpoch(),
                        version >= V2);
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        List<TxnOffsetCommitRequestTopic> allowed = new ArrayList<>();
        List<TxnOffsetCommitResponseTopic> denied = new ArrayList<>();
        for (TxnOffsetCommitRequestTopic topic : request.topics()) {
            Optional<String> name = GroupRequests.topicName(
                    broker, version >= KafkaTransactionalOffsets.WITH_IDS, topic.name(), topic.topicId());
            if (name.isEmpty()) {
                denied.add(KafkaTransactionalOffsets.refused(topic, topic.partitions(), Errors.UNKNOWN_TOPIC_ID));
            } else if (broker.groups().mayChangeOffsets(call.caller(), name.get())) {
                allowed.add(topic);
            } else {
                denied.add(KafkaTransactionalOffsets.refused(
                        topic, topic.partitions(), Errors.TOPIC_AUTHORIZATION_FAILED));
            }
        }
        if (allowed.isEmpty()) {
            call.answer(CompletableFuture.completedFuture(new TxnOffsetCommitResponseData().setTopics(denied)));
            return;
        }
        TxnOffsetCommitRequestData wanted =
                denied.isEmpty() ? request : request.duplicate().setTopics(allowed);
        call.answer(groups.writeInTransaction(
                        request.groupId(),
                        producer,
                        KafkaTransactionalOffsets.commit(GroupRequests.caller(call), wanted))
                .exceptionally(failure ->
                        TxnOffsetCommitRequest.getErrorResponse(wanted, forVersion(Codes.error(failure), version)))
                .thenApply(answer -> answer.setTopics(GroupRequests.concat(answer.topics(), denied))));
    }

    /** A producer gives up at an error that its version does not expect. */
    static Errors forVersion(Errors error, short version) {
        return switch (error) {
            // After a timeout, Kafka Streams recovers only from INVALID_PRODUCER_EPOCH.
            case PRODUCER_FENCED, TRANSACTION_ABORTABLE -> Errors.INVALID_PRODUCER_EPOCH;
            case INVALID_TXN_STATE -> version >= KNOWS_ABORTABLE ? Errors.TRANSACTION_ABORTABLE : error;
            case CONCURRENT_TRANSACTIONS, THROTTLING_QUOTA_EXCEEDED, COORDINATOR_LOAD_IN_PROGRESS ->
                version >= RETRIES_LOADING ? Errors.COORDINATOR_LOAD_IN_PROGRESS : Errors.COORDINATOR_NOT_AVAILABLE;
            case MESSAGE_TOO_LARGE -> Errors.INVALID_COMMIT_OFFSET_SIZE;
            default -> error;
        };
    }
}
