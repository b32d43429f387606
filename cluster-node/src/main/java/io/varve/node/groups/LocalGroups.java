// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DeleteOffsetsResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.RemoveMembersResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/** Calls about the groups that this node looks after. Futures fail with a status that carries an error. *Thread-safe.* */
final class LocalGroups {
    private static final Comparator<PartitionName> BY_NAME =
            Comparator.comparing(PartitionName::getTopic).thenComparing(PartitionName::getPartition);

    private final GroupCoordinator coordinator;
    private final InternalTopic coordinators;

    LocalGroups(GroupCoordinator coordinator, InternalTopic coordinators) {
        this.coordinator = coordinator;
        this.coordinators = coordinators;
    }

    CompletableFuture<HeartbeatResponse> heartbeat(GroupClient caller, HeartbeatRequest request) {
        return told(coordinator.heartbeat(caller, request), request.getGroup());
    }

    CompletableFuture<CommitOffsetsResponse> commit(GroupClient caller, CommitOffsetsRequest request) {
        return told(coordinator.commit(caller, request), request.getGroup());
    }

    CompletableFuture<FetchOffsetsResponse> fetch(FetchOffsetsRequest request) {
        return told(
                coordinator
                        .positions(request.getGroup(), request.getPartitionsList())
                        .thenApply(offsets -> FetchOffsetsResponse.newBuilder()
                                .addAllOffsets(ordered(request.getPartitionsList(), offsets))
                                .build()),
                request.getGroup());
    }

    /** As asked for, or by topic and partition. */
    private static List<CommittedOffset> ordered(List<PartitionName> asked, List<CommittedOffset> offsets) {
        Map<PartitionName, CommittedOffset> byName = new TreeMap<>(BY_NAME);
        offsets.forEach(offset -> byName.put(name(offset.getTopic(), offset.getPartition()), offset));
        return asked.isEmpty()
                ? List.copyOf(byName.values())
                : asked.stream()
                        .map(byName::get)
                        .filter(java.util.Objects::nonNull)
                        .toList();
    }

    private static PartitionName name(String topic, int partition) {
        return PartitionName.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }

    CompletableFuture<DeleteOffsetsResponse> deleteOffsets(GroupClient caller, DeleteOffsetsRequest request) {
        return told(
                coordinator
                        .deletePositions(caller, request.getGroup(), request.getPartitionsList())
                        .thenApply(results -> DeleteOffsetsResponse.newBuilder()
                                .addAllResults(results)
                                .build()),
                request.getGroup());
    }

    CompletableFuture<RemoveMembersResponse> removeMembers(GroupClient caller, RemoveMembersRequest request) {
        return told(
                coordinator
                        .removeMembers(caller, request.getGroup(), request.getMembersList())
                        .thenApply(results -> RemoveMembersResponse.newBuilder()
                                .addAllResults(results)
                                .build()),
                request.getGroup());
    }

    /** Of the partitions that this node leads. */
    CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request) {
        List<CompletableFuture<ListGroupsResponse>> parts = new ArrayList<>();
        for (int partition = 0; partition < GroupSettings.PARTITIONS; partition++) {
            if (coordinators.leader(partition) == coordinators.self()) {
                parts.add(coordinator.list(partition).handle((groups, failure) -> {
                    ListGroupsResponse.Builder part = ListGroupsResponse.newBuilder();
                    if (failure != null) {
                        return part.addErrors(error(failure, "")).build();
                    }
                    groups.stream()
                            .filter(group -> request.getStatesCount() == 0
                                    || request.getStatesList().contains(group.getState()))
                            .forEach(group -> part.addGroups(group.toBuilder().setCoordinator(coordinators.self())));
                    return part.build();
                }));
            }
        }
        return all(parts).thenApply(answers -> {
            ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
            answers.forEach(response::mergeFrom);
            return response.build();
        });
    }

    /** One for each group, in the same order, without lag. */
    CompletableFuture<DescribeGroupsResponse> describe(DescribeGroupsRequest request) {
        return all(request.getGroupsList().stream().map(this::describe).toList())
                .thenApply(groups ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(groups).build());
    }

    private CompletableFuture<GroupDescription> describe(String group) {
        return coordinator
                .describe(group)
                .thenCombine(
                        coordinator.positions(group, List.of()),
                        (described, positions) -> described.toBuilder()
                                .setCoordinator(coordinators.self())
                                .addAllOffsets(offsets(described, positions))
                                .build())
                .exceptionally(failure -> GroupDescription.newBuilder()
                        .setGroup(group)
                        .setError(error(failure, group))
                        .build());
    }

    /** Every partition that has a position or a member. */
    private static List<GroupOffset> offsets(GroupDescription group, List<CommittedOffset> positions) {
        Map<PartitionName, GroupOffset.Builder> all = new TreeMap<>(BY_NAME);
        Function<PartitionName, GroupOffset.Builder> fresh = name -> GroupOffset.newBuilder()
                .setTopic(name.getTopic())
                .setPartition(name.getPartition())
                .setCommitted(-1)
                .setEndOffset(-1)
                .setLag(-1)
                .setLagMs(-1);
        for (CommittedOffset position : positions) {
            all.computeIfAbsent(name(position.getTopic(), position.getPartition()), fresh)
                    .setCommitted(position.getOffset())
                    .setMetadata(position.getMetadata());
        }
        for (GroupMember member : group.getMembersList()) {
            member.getAssignedList()
                    .forEach(name -> all.computeIfAbsent(name, fresh).setMemberId(member.getMemberId()));
        }
        return all.values().stream().map(GroupOffset.Builder::build).toList();
    }

    CompletableFuture<DeleteGroupsResponse> delete(GroupClient caller, DeleteGroupsRequest request) {
        return all(request.getGroupsList().stream()
                        .map(group -> coordinator.delete(caller, group).handle((done, failure) -> {
                            DeleteGroupResult.Builder result =
                                    DeleteGroupResult.newBuilder().setGroup(group);
                            return failure == null
                                    ? result.build()
                                    : result.setError(error(failure, group)).build();
                        }))
                        .toList())
                .thenApply(results ->
                        DeleteGroupsResponse.newBuilder().addAllResults(results).build());
    }

    static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                .thenApply(done -> parts.stream().map(CompletableFuture::join).toList());
    }

    <T> CompletableFuture<T> told(CompletableFuture<T> answer, String group) {
        return answer.exceptionally(failure -> {
            throw ErrorReasons.toStatus(error(failure, group));
        });
    }

    private Error error(Throwable failure, String group) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof CoordinatorException known
                ? coordinators.withCoordinator(known.error(), group)
                : ErrorReasons.fromThrowable(cause)
                        .orElseGet(() -> ErrorReasons.error(
                                ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR,
                                "group " + group + ": " + cause.getMessage()));
    }
}
