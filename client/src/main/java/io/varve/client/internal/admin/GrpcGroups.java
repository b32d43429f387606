// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.GroupServiceGrpc.getCommitOffsetsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getDeleteGroupsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getDeleteOffsetsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getDescribeGroupsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getFetchOffsetsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getListGroupsMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getRemoveMembersMethod;
import static io.varve.proto.v1.GroupServiceGrpc.getResetOffsetsMethod;

import io.varve.client.AdminGroups;
import io.varve.client.GroupDescription;
import io.varve.client.GroupListing;
import io.varve.client.GroupState;
import io.varve.client.ItemResult;
import io.varve.client.Listed;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OffsetResetResult;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.OffsetReset;
import io.varve.proto.v1.ResetOffsetsRequest;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** {@link AdminGroups} over the group service. <i>Thread-safe.</i> */
record GrpcGroups(AdminMessages messages) implements AdminGroups {

    @Override
    public CompletableFuture<Listed<GroupListing>> list() {
        return list(List.of());
    }

    @Override
    public CompletableFuture<Listed<GroupListing>> list(Collection<GroupState> states) {
        if (states.contains(GroupState.UNKNOWN)) {
            throw new IllegalArgumentException("groups cannot be filtered by the state UNKNOWN");
        }
        ListGroupsRequest request = ListGroupsRequest.newBuilder()
                .addAllStates(states.stream()
                        .map(state -> io.varve.proto.v1.GroupState.valueOf("GROUP_STATE_" + state.name()))
                        .toList())
                .build();
        return messages.call(getListGroupsMethod(), request, GroupAnswers::groups);
    }

    @Override
    public CompletableFuture<GroupDescription> describe(String group) {
        return messages.toUser(describe(List.of(group)), groups -> Answers.single(groups, GroupDescription::error));
    }

    @Override
    public CompletableFuture<List<GroupDescription>> describe(Collection<String> groups) {
        return describe(groups, true);
    }

    @Override
    public CompletableFuture<List<GroupDescription>> describe(Collection<String> groups, boolean includeLag) {
        DescribeGroupsRequest request = DescribeGroupsRequest.newBuilder()
                .addAllGroups(groups)
                .setIncludeLag(includeLag)
                .build();
        return messages.call(
                getDescribeGroupsMethod(), request, answer -> GroupAnswers.descriptions(answer, groups.size()));
    }

    @Override
    public CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> listOffsets(String group) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group);
        return messages.call(getFetchOffsetsMethod(), request.build(), GroupAnswers::offsets);
    }

    @Override
    public CompletableFuture<List<ItemResult<TopicPartition>>> alterOffsets(
            String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group);
        offsets.forEach((partition, offset) -> request.addOffsetsBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setOffset(offset.offset())
                .setLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata()));
        return messages.call(
                getCommitOffsetsMethod(),
                request.build(),
                answer -> GroupAnswers.partitions(
                        Answers.sized(answer.getResultsList(), offsets.size(), "CommitOffsets")));
    }

    @Override
    public CompletableFuture<List<OffsetResetResult>> resetOffsets(String group, Map<TopicPartition, Start> positions) {
        return reset(group, positions, false);
    }

    @Override
    public CompletableFuture<List<OffsetResetResult>> previewResetOffsets(
            String group, Map<TopicPartition, Start> positions) {
        return reset(group, positions, true);
    }

    private CompletableFuture<List<OffsetResetResult>> reset(
            String group, Map<TopicPartition, Start> positions, boolean dryRun) {
        ResetOffsetsRequest.Builder request =
                ResetOffsetsRequest.newBuilder().setGroup(group).setDryRun(dryRun);
        positions.forEach((partition, start) -> request.addResets(reset(partition, start)));
        return messages.call(
                getResetOffsetsMethod(), request.build(), answer -> GroupAnswers.resets(answer.getResultsList()));
    }

    static OffsetReset reset(TopicPartition partition, Start start) {
        OffsetReset.Builder reset =
                OffsetReset.newBuilder().setTopic(partition.topic()).setPartition(partition.partition());
        switch (start) {
            case Start.Earliest _ -> reset.setBeginning(true);
            case Start.Latest _ -> reset.setEnd(true);
            case Start.Offset(long offset) -> reset.setOffset(offset);
            case Start.At at -> reset.setTimestampMs(at.time().toEpochMilli());
            case Start.None _ ->
                throw new IllegalArgumentException("partition " + partition + ": Start.NONE is not a position");
        }
        return reset.build();
    }

    @Override
    public CompletableFuture<List<ItemResult<TopicPartition>>> deleteOffsets(
            String group, Collection<TopicPartition> partitions) {
        var request = DeleteOffsetsRequest.newBuilder().setGroup(group);
        partitions.forEach(
                one -> request.addPartitionsBuilder().setTopic(one.topic()).setPartition(one.partition()));
        return messages.call(
                getDeleteOffsetsMethod(),
                request.build(),
                answer -> GroupAnswers.partitions(
                        Answers.sized(answer.getResultsList(), partitions.size(), "DeleteOffsets")));
    }

    @Override
    public CompletableFuture<Void> delete(String group) {
        return messages.toUser(delete(List.of(group)), results -> {
            Answers.single(results, ItemResult::error);
            return null;
        });
    }

    @Override
    public CompletableFuture<List<ItemResult<String>>> delete(Collection<String> groups) {
        var request = DeleteGroupsRequest.newBuilder().addAllGroups(groups);
        return messages.call(
                getDeleteGroupsMethod(),
                request.build(),
                answer -> Answers.sized(answer.getResultsList(), groups.size(), "DeleteGroups").stream()
                        .map(result -> new ItemResult<>(
                                result.getGroup(), Answers.error(result.hasError(), result.getError())))
                        .toList());
    }

    /** Sends no request for an empty list, which a node would treat as all members. */
    @Override
    public CompletableFuture<List<ItemResult<String>>> removeMembers(String group, Collection<String> members) {
        return members.isEmpty() ? CompletableFuture.completedFuture(List.of()) : remove(group, members);
    }

    @Override
    public CompletableFuture<List<ItemResult<String>>> removeAllMembers(String group) {
        return remove(group, List.of());
    }

    private CompletableFuture<List<ItemResult<String>>> remove(String group, Collection<String> members) {
        return messages.call(
                getRemoveMembersMethod(),
                Requests.removeMembers(group, members),
                answer -> answer.getResultsList().stream()
                        .map(result -> new ItemResult<>(
                                result.getMember(), Answers.error(result.hasError(), result.getError())))
                        .toList());
    }
}
