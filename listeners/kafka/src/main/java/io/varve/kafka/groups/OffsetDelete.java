// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.TopicImage;
import java.util.Optional;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/** Deletes committed offsets. */
public record OffsetDelete(Broker broker) implements Handler<OffsetDeleteRequestData> {

    @Override
    public void handle(Call call, OffsetDeleteRequestData request) {
        GroupCoordinator groups = broker.groups().forDelete(call.caller(), request.groupId());
        GroupRequests.requireId(request.groupId());
        OffsetDeleteRequestData wanted = new OffsetDeleteRequestData().setGroupId(request.groupId());
        OffsetDeleteResponse.Builder answer = new OffsetDeleteResponse.Builder();
        for (OffsetDeleteRequestTopic topic : request.topics()) {
            if (broker.groups().mayChangeOffsets(call.caller(), topic.name())) {
                Optional<TopicImage> known = broker.image().get().topic(topic.name());
                OffsetDeleteRequestTopic existing = new OffsetDeleteRequestTopic().setName(topic.name());
                for (var partition : topic.partitions()) {
                    if (known.flatMap(found -> found.partition(partition.partitionIndex()))
                            .isPresent()) {
                        existing.partitions().add(partition);
                    } else {
                        answer.addPartition(
                                topic.name(), partition.partitionIndex(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    }
                }
                if (!existing.partitions().isEmpty()) {
                    wanted.topics().add(existing);
                }
            } else {
                answer.addPartitions(
                        topic.name(),
                        topic.partitions(),
                        one -> one.partitionIndex(),
                        Errors.TOPIC_AUTHORIZATION_FAILED);
            }
        }
        call.answer(groups.write(request.groupId(), KafkaOffsets.deleteOffsets(GroupRequests.caller(call), wanted))
                .thenApply(done -> answer.merge(done).build().data()));
    }
}
