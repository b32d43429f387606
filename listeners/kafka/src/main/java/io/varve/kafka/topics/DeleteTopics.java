// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.broker.Broker;
import io.varve.broker.error.BrokerException;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.DuplicateNames;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.DeleteTopicResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Deletes topics, which new clients may also name by their ids. */
public record DeleteTopics(Broker broker) implements Handler<DeleteTopicsRequestData> {

    @Override
    public void handle(Call call, DeleteTopicsRequestData request) {
        MetadataImage image = broker.image().get();
        DeleteTopicsResponseData answer = new DeleteTopicsResponseData();
        var batch = broker.admin().topics().deleteEach(call.caller());
        List<Map.Entry<String, Consumer<String>>> allowed = new ArrayList<>();
        List<DeleteTopicState> asked = new ArrayList<>(request.topics());
        request.topicNames().forEach(name -> asked.add(new DeleteTopicState().setName(name))); // before version 6
        for (DeleteTopicState topic : asked) {
            boolean byId = !topic.topicId().equals(Uuid.ZERO_UUID);
            Optional<String> name = byId
                    ? image.topic(Ids.ours(topic.topicId())).map(TopicImage::name)
                    : Optional.ofNullable(topic.name());
            if (byId == (topic.name() != null)) {
                answer.responses()
                        .add(refused(topic, Errors.INVALID_REQUEST, "a topic must be given either by name or by id"));
            } else if (name.isEmpty()) {
                answer.responses()
                        .add(refused(
                                topic, Errors.UNKNOWN_TOPIC_ID, "there is no topic with the id " + topic.topicId()));
            } else {
                try {
                    allowed.add(Map.entry(name.get(), batch.forTopic(name.get())));
                } catch (
                        BrokerException
                                denied) { // The result repeats the request, so that an id does not reveal its name.
                    answer.responses().add(refused(topic, Codes.error(denied), null));
                }
            }
        }
        Set<String> twice = DuplicateNames.of(allowed.stream().map(Map.Entry::getKey));
        twice.forEach(name -> answer.responses()
                .add(refused(
                        new DeleteTopicState().setName(name),
                        Errors.INVALID_REQUEST,
                        "topic " + name + " is named twice")));
        allowed.stream()
                .filter(topic -> !twice.contains(topic.getKey()))
                .forEach(topic -> topic.getValue().accept(topic.getKey()));
        call.answer(batch.submit().thenApply(results -> {
            results.forEach(result -> answer.responses().add(result(image, result)));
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

    /** @param before the metadata before the deletion, which still has the topic's id */
    private static DeletableTopicResult result(MetadataImage before, DeleteTopicResult result) {
        DeletableTopicResult answer = new DeletableTopicResult().setName(result.getName());
        before.topic(result.getName()).ifPresent(topic -> answer.setTopicId(Ids.kafka(topic.id())));
        return answer.setErrorCode(Codes.code(result.getError()))
                .setErrorMessage(
                        result.getWarning().isEmpty() ? Codes.message(result.getError()) : result.getWarning());
    }
}
