// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.group.TransactionalProducer;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.DeleteGroupResult;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.proto.v1.RemoveMembersRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Runs requests for the groups that this node coordinates. It checks no ACLs. Futures fail with a {@link BrokerException}. <i>Thread-safe.</i> */
public final class LocalGroups {

    private static final Comparator<PartitionName> BY_NAME =
            Comparator.comparing(PartitionName::getTopic).thenComparing(PartitionName::getPartition);

    final GroupCoordinator coordinator;
    final InternalTopic topic;
    private final WriteAdmissions admissions;

    public LocalGroups(GroupCoordinator coordinator, InternalTopic topic, WriteAdmissions admissions) {
        this.admissions = admissions;
        this.coordinator = coordinator;
        this.topic = topic;
        coordinator.readConfigsFrom(new ImageGroupConfigs(topic::image));
    }

    public GroupSettings settings() {
        return coordinator.settings();
    }

    /** Runs a request that the node it arrived on has authorized. The client's ACLs still decide here which topics a pattern matches. */
    public CompletableFuture<ForwardGroupCallResponse> call(Caller caller, ForwardGroupCallRequest call) {
        GroupClient client = caller.asGroupClient();
        var response = ForwardGroupCallResponse.newBuilder();
        CompletableFuture<?> filled = switch (call.getRequestCase()) {
            case HEARTBEAT ->
                hinted(
                                coordinator.heartbeat(client, call.getHeartbeat()),
                                call.getHeartbeat().getGroup())
                        .thenApply(response::setHeartbeat);
            case COMMIT_OFFSETS ->
                commitOffsets(client, call.getCommitOffsets()).thenApply(response::setCommitOffsets);
            case FETCH_OFFSETS ->
                fetchOffsets(call.getFetchOffsets()).thenApply(response.getFetchOffsetsBuilder()::addAllOffsets);
            case DELETE_OFFSETS ->
                deleteOffsets(client, call.getDeleteOffsets())
                        .thenApply(response.getDeleteOffsetsBuilder()::addAllResults);
            case REMOVE_MEMBERS ->
                removeMembers(client, call.getRemoveMembers())
                        .thenApply(response.getRemoveMembersBuilder()::addAllResults);
            case LIST_GROUPS -> list(call.getListGroups()).thenApply(response::setListGroups);
            case DESCRIBE_GROUPS ->
                describe(call.getDescribeGroups().getGroupsList())
                        .thenApply(response.getDescribeGroupsBuilder()::addAllGroups);
            case DELETE_GROUPS ->
                delete(client, call.getDeleteGroups().getGroupsList())
                        .thenApply(response.getDeleteGroupsBuilder()::addAllResults);
            case DESCRIBE_GROUP_USE ->
                hinted(coordinator.use(call.getDescribeGroupUse()), call.getDescribeGroupUse())
                        .thenApply(use -> response.setGroupUse(QueueNames.encode(use)));
            case DELETE_SHARE_GROUP ->
                hinted(coordinator.deleteShareGroup(call.getDeleteShareGroup()), call.getDeleteShareGroup());
            case READ_CHECKPOINT ->
                new LocalCheckpoints(coordinator).read(call.getReadCheckpoint()).thenApply(response::setCheckpoint);
            case COMMIT_CHECKPOINT ->
                new LocalCheckpoints(coordinator)
                        .commit(call.getCommitCheckpoint())
                        .thenApply(response::setCheckpoint);
            case REQUEST_NOT_SET ->
                CompletableFuture.failedFuture(new BrokerException(
                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                        "another node forwarded a group request that this release does not support"));
        };
        return filled.thenApply(done -> response.build());
    }

    private CompletableFuture<CommitOffsetsResponse> commitOffsets(GroupClient client, CommitOffsetsRequest request) {
        String group = request.getGroup();
        if (request.getTransactionalId().isEmpty()) {
            return hinted(coordinator.commit(client, request), group);
        }
        TransactionalProducer producer = producer(
                group, request.getTransactionalId(), request.getProducerId(), (short) request.getProducerEpoch(), true);
        return hinted(coordinator.commitInTransaction(client, request, producer.admission()), group);
    }

    /** @param adds whether a commit adds the group's shard to the transaction (V2) */
    TransactionalProducer producer(
            String group, String transactionalId, long producerId, short producerEpoch, boolean adds) {
        int shard = GroupSettings.partitionOf(group);
        // The topic exists, because only a shard that has loaded it asks.
        return new TransactionalProducer(
                producerId,
                producerEpoch,
                () -> admissions
                        .ask(WriteAdmissions.request(
                                transactionalId,
                                producerId,
                                producerEpoch,
                                topic.id().orElseThrow(),
                                shard,
                                adds))
                        .exceptionally(failure -> {
                            throw new CoordinatorException(BrokerException.errorOf(failure));
                        }));
    }

    private CompletableFuture<List<CommittedOffset>> fetchOffsets(FetchOffsetsRequest request) {
        String group = request.getGroup();
        List<PartitionName> partitions = request.getPartitionsList();
        return hinted(
                        request.getRequireStable()
                                ? coordinator.stablePositions(group, partitions)
                                : coordinator.positions(group, partitions),
                        group)
                .thenApply(offsets -> ordered(partitions, offsets));
    }

    /** Returns the offsets in the requested order, or by topic and partition if all were requested. */
    private static List<CommittedOffset> ordered(List<PartitionName> asked, List<CommittedOffset> offsets) {
        Map<PartitionName, CommittedOffset> byName = new TreeMap<>(BY_NAME);
        offsets.forEach(offset -> byName.put(name(offset.getTopic(), offset.getPartition()), offset));
        return asked.isEmpty()
                ? List.copyOf(byName.values())
                : asked.stream().map(byName::get).filter(Objects::nonNull).toList();
    }

    private static PartitionName name(String topic, int partition) {
        return PartitionName.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }

    private CompletableFuture<List<CommittedOffset>> deleteOffsets(GroupClient client, DeleteOffsetsRequest request) {
        return hinted(
                coordinator.deletePositions(client, request.getGroup(), request.getPartitionsList()),
                request.getGroup());
    }

    private CompletableFuture<List<RemoveMemberResult>> removeMembers(
            GroupClient client, RemoveMembersRequest request) {
        return hinted(
                coordinator.removeMembers(client, request.getGroup(), request.getMembersList()), request.getGroup());
    }

    IntStream ledShards() {
        return IntStream.range(0, GroupSettings.PARTITIONS).filter(shard -> topic.leader(shard) == topic.self());
    }

    CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request) {
        return Futures.all(ledShards()
                        .mapToObj(shard -> list(shard, request.getStatesList()))
                        .toList())
                .thenApply(parts -> {
                    var response = ListGroupsResponse.newBuilder();
                    parts.forEach(response::mergeFrom);
                    return response.build();
                });
    }

    private CompletableFuture<ListGroupsResponse> list(int shard, List<GroupState> states) {
        return coordinator.list(shard).handle((groups, failure) -> {
            var part = ListGroupsResponse.newBuilder();
            if (failure != null) {
                return part.addErrors(error(failure, "")).build();
            }
            groups.stream()
                    .filter(group -> states.isEmpty() || states.contains(group.getState()))
                    .forEach(group -> part.addGroups(group.toBuilder().setCoordinator(topic.self())));
            return part.build();
        });
    }

    /** Returns one description per group, in the same order and without lag. Groups beyond {@link BoundedReads#OFFSETS_MAX} have an error. */
    CompletableFuture<List<GroupDescription>> describe(List<String> groups) {
        Error tooMany = ErrorReasons.error(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                "the groups in this request have more than " + BoundedReads.OFFSETS_MAX + " offsets on node "
                        + topic.self() + "; describe the remaining groups in another request");
        return BoundedReads.each(
                groups,
                some -> Futures.all(some.stream().map(this::describe).toList()),
                described -> described.getOffsetsCount() + 1,
                group -> GroupDescription.newBuilder()
                        .setGroup(group)
                        .setError(tooMany)
                        .build());
    }

    private CompletableFuture<GroupDescription> describe(String group) {
        return coordinator
                .describe(group)
                .thenCombine(
                        coordinator.positions(group, List.of()),
                        (described, committed) -> described.toBuilder()
                                .setCoordinator(topic.self())
                                .addAllOffsets(offsets(described, committed))
                                .build())
                .exceptionally(failure -> GroupDescription.newBuilder()
                        .setGroup(group)
                        .setError(error(failure, group))
                        .build());
    }

    /** Lists every partition of the topics in which the group has a committed offset or a member. */
    private List<GroupOffset> offsets(GroupDescription group, List<CommittedOffset> committed) {
        Map<PartitionName, GroupOffset.Builder> all = new TreeMap<>(BY_NAME);
        Function<PartitionName, GroupOffset.Builder> fresh = name -> GroupOffset.newBuilder()
                .setTopic(name.getTopic())
                .setPartition(name.getPartition())
                .setCommitted(-1)
                .setEndOffset(-1)
                .setLag(-1)
                .setLagMs(-1);
        for (CommittedOffset offset : committed) {
            all.computeIfAbsent(name(offset.getTopic(), offset.getPartition()), fresh)
                    .setCommitted(offset.getOffset())
                    .setMetadata(offset.getMetadata());
        }
        for (GroupMember member : group.getMembersList()) {
            member.getAssignedList()
                    .forEach(name -> all.computeIfAbsent(name, fresh).setMemberId(member.getMemberId()));
        }
        MetadataImage image = topic.image();
        for (String read :
                all.keySet().stream().map(PartitionName::getTopic).distinct().toList()) {
            int partitions =
                    image.topic(read).map(found -> found.partitions().size()).orElse(0);
            IntStream.range(0, partitions).forEach(partition -> all.computeIfAbsent(name(read, partition), fresh));
        }
        return all.values().stream().map(GroupOffset.Builder::build).toList();
    }

    private CompletableFuture<List<DeleteGroupResult>> delete(GroupClient client, List<String> groups) {
        return Futures.all(groups.stream()
                .map(group -> coordinator.delete(client, group).handle((done, failure) -> {
                    var result = DeleteGroupResult.newBuilder().setGroup(group);
                    return (failure == null ? result : result.setError(error(failure, group))).build();
                }))
                .toList());
    }

    /** Adds the current coordinator to a failure that sends the client to another node. */
    private <T> CompletableFuture<T> hinted(CompletableFuture<T> result, String group) {
        return result.exceptionally(failure -> {
            throw new BrokerException(error(failure, group));
        });
    }

    private Error error(Throwable failure, String group) {
        return topic.withCoordinator(BrokerException.errorOf(failure), group);
    }
}
