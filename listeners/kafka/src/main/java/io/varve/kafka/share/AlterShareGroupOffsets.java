// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.OffsetResetResult;
import io.varve.proto.v1.ResetQueueRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Resets a queue that has no workers (Q21). As in Kafka, a share group that does not exist is created. */
public record AlterShareGroupOffsets(Broker broker) implements Handler<AlterShareGroupOffsetsRequestData> {

    @Override
    public void handle(Call call, AlterShareGroupOffsetsRequestData request) {
        GroupCoordinator groups = broker.groups().forSubscriber(call.caller(), request.groupId(), List.of());
        AlterShareGroupOffsetsResponseData response = new AlterShareGroupOffsetsResponseData();
        AlterShareGroupOffsetsRequestData valid = new AlterShareGroupOffsetsRequestData().setGroupId(request.groupId());
        request.topics().forEach(topic -> check(call, topic, valid, response));
        OffsetErrors.answer(
                call,
                groups.write(request.groupId(), shard -> shard.shares().prepareReset(valid))
                        .thenCompose(prepared -> prepared.errorCode() == Errors.NONE.code()
                                ? reset(call, valid, response)
                                : CompletableFuture.completedFuture(prepared)));
    }

    /** Adds every partition to the response, and those without an error to the valid request. */
    private void check(
            Call call,
            AlterShareGroupOffsetsRequestTopic wanted,
            AlterShareGroupOffsetsRequestData valid,
            AlterShareGroupOffsetsResponseData response) {
        String name = wanted.topicName();
        boolean isAllowed = broker.groups().mayChangeOffsets(call.caller(), name);
        TopicImage image = isAllowed ? broker.image().get().topic(name).orElse(null) : null;
        var results = new AlterShareGroupOffsetsResponseTopic().setTopicName(name);
        if (image != null) {
            results.setTopicId(Ids.kafka(image.id()));
        }
        var known = new AlterShareGroupOffsetsRequestTopic().setTopicName(name);
        for (var partition : wanted.partitions()) {
            int index = partition.partitionIndex();
            var result = new AlterShareGroupOffsetsResponsePartition().setPartitionIndex(index);
            if (image != null && index >= 0 && index < image.partitions().size()) {
                known.partitions().add(partition);
            } else {
                Errors error = isAllowed ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.TOPIC_AUTHORIZATION_FAILED;
                result.setErrorCode(error.code()).setErrorMessage(error.message());
            }
            results.partitions().add(result);
        }
        response.responses().add(results);
        if (!known.partitions().isEmpty()) {
            valid.topics().add(known);
        }
    }

    private CompletableFuture<AlterShareGroupOffsetsResponseData> reset(
            Call call, AlterShareGroupOffsetsRequestData valid, AlterShareGroupOffsetsResponseData response) {
        if (valid.topics().isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        ResetQueueRequest.Builder request = ResetQueueRequest.newBuilder().setQueue(valid.groupId());
        for (var topic : valid.topics()) {
            topic.partitions()
                    .forEach(partition -> request.addResets(OffsetReset.newBuilder()
                            .setTopic(topic.topicName())
                            .setPartition(partition.partitionIndex())
                            .setOffset(partition.startOffset())));
        }
        return broker.queues()
                .admin()
                .resetOrCreateQueue(call.caller(), request.build())
                .thenApply(done -> withErrors(response, done.getResultsList()));
    }

    private static AlterShareGroupOffsetsResponseData withErrors(
            AlterShareGroupOffsetsResponseData response, List<OffsetResetResult> results) {
        Map<TopicPartition, Error> errors = new HashMap<>();
        results.stream()
                .filter(OffsetResetResult::hasError)
                .forEach(one -> errors.put(new TopicPartition(one.getTopic(), one.getPartition()), one.getError()));
        for (var topic : response.responses()) {
            for (var partition : topic.partitions()) {
                Error error = errors.get(new TopicPartition(topic.topicName(), partition.partitionIndex()));
                if (error != null) {
                    partition.setErrorCode(Codes.code(error)).setErrorMessage(Codes.message(error));
                }
            }
        }
        return response;
    }
}
