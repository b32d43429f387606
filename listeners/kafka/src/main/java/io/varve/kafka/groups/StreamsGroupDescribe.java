// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.groups;

import io.varve.broker.Broker;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupDescribeResponse;

/** Describes groups that use the protocol of Kafka Streams. */
public record StreamsGroupDescribe(Broker broker) implements Handler<StreamsGroupDescribeRequestData> {

    @Override
    public void handle(Call call, StreamsGroupDescribeRequestData request) {
        call.answer(GroupRequests.each(
                        request.groupIds().stream().distinct().toList(),
                        group -> describe(call, group, request),
                        (group, error) -> new DescribedGroup().setGroupId(group).setErrorCode(error.code()))
                .thenApply(new StreamsGroupDescribeResponseData()::setGroups));
    }

    private CompletableFuture<DescribedGroup> describe(
            Call call, String group, StreamsGroupDescribeRequestData request) {
        GroupCoordinator coordinator = broker.groups().forDescribe(call.caller(), group);
        GroupRequests.requireId(group);
        return coordinator
                .read(
                        GroupSettings.partitionOf(group),
                        (groups, offset) -> groups.streams().describe(group, offset))
                .thenApply(found -> {
                    if (found.errorCode() != Errors.NONE.code()) {
                        return found;
                    }
                    GroupRequests.requireVisible(
                            call, found.topology().subtopologies().stream().flatMap(StreamsGroupDescribe::topics));
                    if (request.includeAuthorizedOperations()) {
                        found.setAuthorizedOperations(AuthorizedOperations.ofGroup(call, group));
                    }
                    return request.includeTopologyDescription()
                            ? found.setTopologyDescriptionStatus(
                                    StreamsGroupDescribeResponse.TOPOLOGY_DESCRIPTION_STATUS_NOT_STORED)
                            : found;
                });
    }

    private static Stream<String> topics(Subtopology part) {
        return Stream.concat(
                Stream.concat(part.sourceTopics().stream(), part.repartitionSinkTopics().stream()),
                Stream.concat(part.repartitionSourceTopics().stream(), part.stateChangelogTopics().stream())
                        .map(TopicInfo::name));
    }
}
