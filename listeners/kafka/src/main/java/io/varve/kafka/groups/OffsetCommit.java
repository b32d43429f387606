// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Commits offsets. */
public record OffsetCommit(Broker broker) implements Handler<OffsetCommitRequestData> {

    private static final short WITH_IDS = 10; // from this version on

    /** As in Kafka, a consumer that joins no group may commit under the empty group id, which was the default before Kafka 2.2. */
    @Override
    public void handle(Call call, OffsetCommitRequestData request) {
        GroupCoordinator groups = broker.groups().forMember(call.caller(), request.groupId());
        List<OffsetCommitRequestTopic> allowed = new ArrayList<>();
        List<OffsetCommitResponseTopic> denied = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : request.topics()) {
            Optional<String> name =
                    GroupRequests.topicName(broker, call.version() >= WITH_IDS, topic.name(), topic.topicId());
            if (name.isEmpty() || broker.groups().mayChangeOffsets(call.caller(), name.get())) {
                allowed.add(topic);
            } else {
                denied.add(KafkaOffsets.refused(topic, topic.partitions(), Errors.TOPIC_AUTHORIZATION_FAILED));
            }
        }
        OffsetCommitRequestData wanted =
                denied.isEmpty() ? request : request.duplicate().setTopics(allowed);
        call.answer(groups.write(
                        request.groupId(),
                        KafkaOffsets.commit(GroupRequests.caller(call), wanted, call.version() >= WITH_IDS))
                .thenApply(answer -> answer.setTopics(GroupRequests.concat(answer.topics(), denied))));
    }
}
