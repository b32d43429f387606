// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.broker.admin.MetadataQueries;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

/** Describes share groups and their members. Native workers are not members, so they do not appear. */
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
                .thenApply(found -> visible(call, found));
    }

    /** As in Kafka, one hidden topic hides the whole group. */
    private static DescribedGroup visible(Call call, DescribedGroup group) {
        boolean seesAll = group.members().stream()
                .flatMap(member -> Stream.concat(
                        member.subscribedTopicNames().stream(),
                        member.assignment().topicPartitions().stream().map(TopicPartitions::topicName)))
                .allMatch(topic -> MetadataQueries.isVisible(call.caller(), topic));
        if (!seesAll) {
            throw Errors.TOPIC_AUTHORIZATION_FAILED.exception();
        }
        return group;
    }
}
