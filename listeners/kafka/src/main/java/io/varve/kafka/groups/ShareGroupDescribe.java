// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.QueuePartitionDescription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

/**
 * Describes share groups and their members. A queue without members reports its native workers in their place, because Kafka's tools and links
 * (X20) assume that a group without members has stopped.
 */
public record ShareGroupDescribe(Broker broker) implements Handler<ShareGroupDescribeRequestData> {

    @Override
    public void handle(Call call, ShareGroupDescribeRequestData request) {
        call.answer(GroupRequests.each(
                        request.groupIds().stream().distinct().toList(),
                        group -> describe(call, group),
                        (group, error) -> new DescribedGroup().setGroupId(group).setErrorCode(error.code()))
                .thenApply(found -> {
                    if (request.includeAuthorizedOperations()) {
                        found.forEach(group ->
                                group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group.groupId())));
                    }
                    return new ShareGroupDescribeResponseData().setGroups(found);
                }));
    }

    private CompletableFuture<DescribedGroup> describe(Call call, String group) {
        GroupCoordinator coordinator = broker.groups().forDescribe(call.caller(), group);
        GroupRequests.requireId(group);
        return coordinator
                .read(
                        GroupSettings.partitionOf(group),
                        (groups, offset) -> groups.shares().describe(group, offset))
                .thenCompose(found -> found.members().isEmpty()
                        ? withWorkers(call, found)
                        : CompletableFuture.completedFuture(visible(call, found)));
    }

    /** The queue's description has only the topics that the caller may see. If there is none, the coordinator's answer stands. */
    private CompletableFuture<DescribedGroup> withWorkers(Call call, DescribedGroup group) {
        var request =
                DescribeQueuesRequest.newBuilder().addQueues(group.groupId()).setSkipAge(true);
        return broker.queues()
                .admin()
                .describeQueues(call.caller(), request.build())
                .handle((response, failure) -> {
                    List<QueuePartitionDescription> partitions =
                            failure == null ? response.getQueues(0).getPartitionsList() : List.of();
                    // Between its calls, a worker without a stream is visible only through its locks.
                    int workers = partitions.stream()
                            .mapToInt(one ->
                                    Math.max(one.getWorkers(), one.getRecords().getAcquired() > 0 ? 1 : 0))
                            .max()
                            .orElse(0);
                    if (workers == 0) {
                        return group;
                    }
                    List<String> topics = partitions.stream()
                            .map(QueuePartitionDescription::getTopic)
                            .distinct()
                            .toList();
                    return group.setErrorCode(Errors.NONE.code())
                            .setErrorMessage(null)
                            .setGroupState(GroupState.STABLE.toString())
                            .setMembers(IntStream.rangeClosed(1, workers)
                                    .mapToObj(number -> new Member()
                                            .setMemberId("worker-" + number)
                                            .setSubscribedTopicNames(topics))
                                    .toList());
                });
    }

    private static DescribedGroup visible(Call call, DescribedGroup group) {
        Stream<String> topics = group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        member.assignment().topicPartitions().stream().map(TopicPartitions::topicName)));
        GroupRequests.requireVisible(call, topics);
        return group;
    }
}
