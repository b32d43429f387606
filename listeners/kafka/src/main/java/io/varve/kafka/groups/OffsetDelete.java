// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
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
                wanted.topics().add(topic.duplicate());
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
