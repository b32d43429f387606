// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Deletes topics, which new clients may also name by their ids. */
public final class DeleteTopics implements Handler<DeleteTopicsRequestData> {
    private final KafkaNode node;

    public DeleteTopics(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, DeleteTopicsRequestData request) {
        MetadataImage image = node.image().get();
        DeleteTopicsResponseData answer = new DeleteTopicsResponseData();
        List<String> names = new ArrayList<>();
        List<DeleteTopicState> asked = new ArrayList<>(request.topics());
        request.topicNames().forEach(name -> asked.add(new DeleteTopicState().setName(name))); // before version 6
        for (DeleteTopicState topic : asked) {
            boolean byId = !topic.topicId().equals(Uuid.ZERO_UUID);
            Optional<String> name = byId
                    ? image.topic(Ids.ours(topic.topicId())).map(TopicImage::name)
                    : Optional.ofNullable(topic.name());
            if (byId == (topic.name() != null)) {
                answer.responses()
                        .add(refused(topic, Errors.INVALID_REQUEST, "a topic is named by its name or by its id"));
            } else if (name.isEmpty()) {
                answer.responses()
                        .add(refused(
                                topic, Errors.UNKNOWN_TOPIC_ID, "there is no topic with the id " + topic.topicId()));
            } else if (AuthorizedOperations.mayTopic(call, Operation.OPERATION_DELETE, name.get())) {
                names.add(name.get());
            } else { // Answered as it was asked for, so that an id does not reveal its name.
                answer.responses().add(refused(topic, Errors.TOPIC_AUTHORIZATION_FAILED, null));
            }
        }
        Set<String> twice = Named.twice(names.stream());
        twice.forEach(name -> answer.responses()
                .add(refused(
                        new DeleteTopicState().setName(name),
                        Errors.INVALID_REQUEST,
                        "topic " + name + " is named twice")));
        names.removeAll(twice);
        DeleteTopicsRequest.Builder wanted = DeleteTopicsRequest.newBuilder().addAllNames(names);
        if (wanted.getNamesCount() == 0) {
            call.answer(answer);
            return;
        }
        call.answer(node.administration()
                .by(call.caller())
                .deleteTopics(wanted.build())
                .thenApply(done -> {
                    done.getResultsList().forEach(result -> answer.responses().add(result(image, result)));
                    return answer;
                }));
    }

    private static DeletableTopicResult refused(DeleteTopicState topic, Errors error, @Nullable String why) {
        return new DeletableTopicResult()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setErrorCode(error.code())
                .setErrorMessage(why);
    }

    /** @param before has the ids of those that are gone */
    private static DeletableTopicResult result(MetadataImage before, DeleteTopicResult result) {
        DeletableTopicResult answer = new DeletableTopicResult().setName(result.getName());
        before.topic(result.getName()).ifPresent(topic -> answer.setTopicId(Ids.kafka(topic.id())));
        return result.hasError()
                ? answer.setErrorCode(Codes.of(result.getError()).code())
                        .setErrorMessage(Codes.sentence(result.getError()))
                : answer;
    }
}
