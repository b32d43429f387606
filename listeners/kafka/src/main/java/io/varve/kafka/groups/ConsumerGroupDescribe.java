// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.machine.KafkaOffsets;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;

/** Describes groups that use Kafka's consumer protocol. */
public record ConsumerGroupDescribe(Broker broker) implements Handler<ConsumerGroupDescribeRequestData> {

    @Override
    public void handle(Call call, ConsumerGroupDescribeRequestData request) {
        call.answer(GroupRequests.each(
                        request.groupIds().stream().distinct().toList(),
                        group -> describe(call, group),
                        (group, error) -> new DescribedGroup().setGroupId(group).setErrorCode(error.code()))
                .thenApply(found -> {
                    if (request.includeAuthorizedOperations()) {
                        found.forEach(group ->
                                group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group.groupId())));
                    }
                    return new ConsumerGroupDescribeResponseData().setGroups(found);
                }));
    }

    private CompletableFuture<DescribedGroup> describe(Call call, String group) {
        GroupCoordinator groups = broker.groups().forDescribe(call.caller(), group);
        GroupRequests.requireId(group);
        return groups.read(GroupSettings.partitionOf(group), KafkaOffsets.describeNew(List.of(group)))
                .thenApply(found -> visible(call, found.get(0)));
    }

    private static DescribedGroup visible(Call call, DescribedGroup group) {
        Stream<String> topics = group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        Stream.of(member.assignment(), member.targetAssignment())
                                .flatMap(some -> some.topicPartitions().stream())
                                .map(topic -> topic.topicName())));
        GroupRequests.requireVisible(call, topics);
        return group;
    }
}
