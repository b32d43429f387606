// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.client.internal.admin.Answers.error;
import static io.varve.client.internal.admin.Answers.known;

import io.varve.client.GroupDescription;
import io.varve.client.GroupListing;
import io.varve.client.GroupState;
import io.varve.client.ItemResult;
import io.varve.client.Listed;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OffsetResetResult;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.PartitionName;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the responses of the group service to the types of the public API. */
final class GroupAnswers {
    private GroupAnswers() {}

    static Listed<GroupListing> groups(ListGroupsResponse answer) {
        return new Listed<>(
                answer.getGroupsList().stream()
                        .map(group -> new GroupListing(
                                group.getGroup(), state(group.getState()), group.getType(), group.getCoordinator()))
                        .toList(),
                Answers.errors(answer.getErrorsList()));
    }

    static List<GroupDescription> descriptions(DescribeGroupsResponse answer, int expected) {
        return Answers.sized(answer.getGroupsList(), expected, "DescribeGroups").stream()
                .map(GroupAnswers::description)
                .toList();
    }

    private static GroupDescription description(io.varve.proto.v1.GroupDescription group) {
        Map<TopicPartition, GroupDescription.Position> positions = new LinkedHashMap<>();
        group.getOffsetsList()
                .forEach(at -> positions.put(TopicPartition.of(at.getTopic(), at.getPartition()), position(at)));
        return new GroupDescription(
                new GroupListing(group.getGroup(), state(group.getState()), group.getType(), group.getCoordinator()),
                group.getEpoch(),
                group.getAssignor(),
                group.getMembersList().stream().map(GroupAnswers::member).toList(),
                positions,
                error(group.hasError(), group.getError()));
    }

    private static GroupDescription.Member member(GroupMember member) {
        return new GroupDescription.Member(
                member.getMemberId(),
                member.getInstanceId(),
                member.getClientId(),
                member.getHost(),
                member.getEpoch(),
                member.getSubscribedTopicsList(),
                member.getTopicPattern(),
                new GroupDescription.Assignment(
                        partitionNames(member.getAssignedList()), partitionNames(member.getTargetList())));
    }

    private static List<TopicPartition> partitionNames(List<PartitionName> names) {
        return names.stream()
                .map(name -> TopicPartition.of(name.getTopic(), name.getPartition()))
                .toList();
    }

    private static GroupDescription.Position position(GroupOffset at) {
        return new GroupDescription.Position(
                at.getCommitted() < 0
                        ? Optional.empty()
                        : Optional.of(new OffsetAndMetadata(at.getCommitted(), 0, at.getMetadata())),
                known(at.getEndOffset()),
                known(at.getLag()),
                Answers.time(at.getLagMs()),
                at.getMemberId(),
                error(at.hasError(), at.getError()));
    }

    static Map<TopicPartition, OffsetAndMetadata> offsets(FetchOffsetsResponse answer) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new LinkedHashMap<>();
        for (CommittedOffset at : answer.getOffsetsList()) {
            Answers.throwIf(at.hasError(), at.getError());
            if (at.getOffset() >= 0) {
                offsets.put(
                        TopicPartition.of(at.getTopic(), at.getPartition()),
                        new OffsetAndMetadata(at.getOffset(), at.getLeaderEpoch(), at.getMetadata()));
            }
        }
        return Collections.unmodifiableMap(offsets);
    }

    static List<ItemResult<TopicPartition>> partitions(List<CommittedOffset> results) {
        return results.stream()
                .map(result -> new ItemResult<>(
                        TopicPartition.of(result.getTopic(), result.getPartition()),
                        error(result.hasError(), result.getError())))
                .toList();
    }

    static List<OffsetResetResult> resets(List<io.varve.proto.v1.OffsetResetResult> results) {
        return results.stream()
                .map(result -> new OffsetResetResult(
                        TopicPartition.of(result.getTopic(), result.getPartition()),
                        known(result.getOldOffset()),
                        result.hasError() ? known(-1) : known(result.getNewOffset()),
                        error(result.hasError(), result.getError())))
                .toList();
    }

    private static GroupState state(io.varve.proto.v1.GroupState state) {
        return Answers.constant(GroupState.class, "GROUP_STATE_", state);
    }
}
