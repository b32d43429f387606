// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.DeleteQueuesRequest;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Deletes the state that a queue without workers has for some topics (Q21). The queue then starts in them as its reset policy says. */
public record DeleteShareGroupOffsets(Broker broker) implements Handler<DeleteShareGroupOffsetsRequestData> {

    @Override
    public void handle(Call call, DeleteShareGroupOffsetsRequestData request) {
        var unused = broker.groups().forDelete(call.caller(), request.groupId());
        DeleteShareGroupOffsetsResponseData response = new DeleteShareGroupOffsetsResponseData();
        DeleteQueuesRequest.Builder valid = DeleteQueuesRequest.newBuilder().addQueues(request.groupId());
        for (var topic : request.topics()) {
            String name = topic.topicName();
            boolean isAllowed = broker.groups().mayChangeOffsets(call.caller(), name);
            TopicImage image = isAllowed ? broker.image().get().topic(name).orElse(null) : null;
            var result = new DeleteShareGroupOffsetsResponseTopic().setTopicName(name);
            if (image == null) {
                Errors error = isAllowed ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.TOPIC_AUTHORIZATION_FAILED;
                result.setErrorCode(error.code()).setErrorMessage(error.message());
            } else {
                result.setTopicId(Ids.kafka(image.id()));
                valid.addTopics(name);
            }
            response.responses().add(result);
        }
        OffsetErrors.answer(call, delete(call, valid.build()).thenApply(done -> response));
    }

    private CompletableFuture<Void> delete(Call call, DeleteQueuesRequest request) {
        if (request.getTopicsCount() == 0) { // Such a request would delete the whole queue.
            return CompletableFuture.completedFuture(null);
        }
        return broker.queues().admin().deleteQueues(call.caller(), request).thenAccept(response -> {
            if (response.getResults(0).hasError()) {
                throw new BrokerException(response.getResults(0).getError());
            }
        });
    }
}
