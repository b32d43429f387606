// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.TransactionAccess;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupUse;
import io.varve.group.TransactionalProducer;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DeleteOffsetsResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.RemoveMembersResponse;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import io.varve.proto.v1.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The operations on consumer groups and share groups. Each takes the {@link Caller} and authorizes it. <i>Thread-safe</i>; no method blocks.
 *
 * <p>A method throws a {@link BrokerException} if it refuses before it starts; after that, its future fails with one. A {@code varve.v1}
 * request is refused as a whole if one name in it is denied, and is forwarded to the group's coordinator. Futures may complete on the
 * coordinator's loop, which all groups share, so encode their results elsewhere.
 */
public final class GroupOperations {

    private final LocalGroups local;
    private final InternalTopicCreator creator;
    private final GroupCalls coordinators;
    private final GroupLags lags;
    private final OffsetResets resets;
    private final OffsetScan scan;
    private final QueueNames queueNames;
    private final CheckpointCalls checkpoints;

    public GroupOperations(
            LocalGroups local,
            InternalTopicCreator creator,
            LeaderRouter router,
            PartitionLookup lookup,
            PartitionQueries offsets,
            Executor calls) {
        this.local = local;
        this.creator = creator;
        this.coordinators = new GroupCalls(local, creator, router);
        this.lags = new GroupLags(offsets, offsets::nowMillis);
        this.resets = new OffsetResets(coordinators, lookup, offsets);
        this.scan = new OffsetScan(new ClusterOffsets(coordinators, lags, calls), local.topic::image, System::nanoTime);
        this.queueNames = new QueueNames(coordinators, creator, calls);
        this.checkpoints = new CheckpointCalls(local.coordinator, router);
    }

    /** For the node's own checkpoints (X16). Listeners must not use it, because it checks no ACLs. */
    public CheckpointCalls checkpoints() {
        return checkpoints;
    }

    /** For the health check: the offsets that have a risk, in the groups and topics that the caller may describe. Never fails. */
    public CompletableFuture<List<OffsetRisk.Finding>> offsetsAtRisk(Caller caller) {
        return scan.find()
                .thenApply(all -> all.stream()
                        .filter(found -> caller.seesGroup(found.group())
                                && caller.seesTopic(found.first().getTopic()))
                        .toList());
    }

    public CompletableFuture<HeartbeatResponse> heartbeat(Caller caller, HeartbeatRequest request) {
        caller.authorize(request);
        return coordinators
                .toCoordinator(caller, request.getGroup(), request, call -> call.setHeartbeat(request))
                .thenApply(ForwardGroupCallResponse::getHeartbeat);
    }

    public CompletableFuture<CommitOffsetsResponse> commitOffsets(Caller caller, CommitOffsetsRequest request) {
        caller.authorize(request);
        if (!request.getTransactionalId().isEmpty()) {

            TransactionAccess.requireWrite(caller, request.getTransactionalId()); // T23
            TransactionAccess.producer(request.getProducerId(), request.getProducerEpoch());
        }
        return coordinators.commit(caller, request);
    }

    public CompletableFuture<FetchOffsetsResponse> fetchOffsets(Caller caller, FetchOffsetsRequest request) {
        caller.authorize(request);
        return coordinators
                .toCoordinator(caller, request.getGroup(), request, call -> call.setFetchOffsets(request))
                .thenApply(response -> new VisibleTopics(caller).of(response.getFetchOffsets()));
    }

    public CompletableFuture<ResetOffsetsResponse> resetOffsets(Caller caller, ResetOffsetsRequest request) {
        caller.authorize(request);
        return resets.reset(caller, request);
    }

    public CompletableFuture<DeleteOffsetsResponse> deleteOffsets(Caller caller, DeleteOffsetsRequest request) {
        caller.authorize(request);
        return coordinators
                .toCoordinator(caller, request.getGroup(), request, call -> call.setDeleteOffsets(request))
                .thenApply(ForwardGroupCallResponse::getDeleteOffsets);
    }

    public CompletableFuture<RemoveMembersResponse> removeMembers(Caller caller, RemoveMembersRequest request) {
        caller.authorize(request);
        return coordinators
                .toCoordinator(caller, request.getGroup(), request, call -> call.setRemoveMembers(request))
                .thenApply(ForwardGroupCallResponse::getRemoveMembers);
    }

    public CompletableFuture<ListGroupsResponse> listGroups(Caller caller, ListGroupsRequest request) {
        return coordinators.list(caller, request).thenApply(parts -> {
            var response = ListGroupsResponse.newBuilder();
            parts.forEach(part -> response.addAllErrors(part.getErrorsList()));
            parts.stream()
                    .flatMap(part -> part.getGroupsList().stream())
                    .filter(group -> caller.seesGroup(group.getGroup()))
                    .sorted(Comparator.comparing(GroupListing::getGroup))
                    .forEach(response::addGroups);
            return response.build();
        });
    }

    public CompletableFuture<DescribeGroupsResponse> describeGroups(Caller caller, DescribeGroupsRequest request) {
        caller.authorize(request);
        return coordinators
                .describe(caller, request)
                .thenApply(groups ->
                        groups.stream().map(new VisibleTopics(caller)::of).toList())
                .thenCompose(groups -> request.getIncludeLag()
                        ? lags.fill(groups, caller.timeLeft())
                        : CompletableFuture.completedFuture(groups))
                .thenApply(groups ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(groups).build());
    }

    public CompletableFuture<DeleteGroupsResponse> deleteGroups(Caller caller, DeleteGroupsRequest request) {
        caller.authorize(request);
        return coordinators
                .delete(caller, request)
                .thenApply(results ->
                        DeleteGroupsResponse.newBuilder().addAllResults(results).build());
    }

    /** Opens a member's session, which is never forwarded. The callbacks run on the coordinator's loop, and must only enqueue. */
    public GroupSession session(Caller caller, Consumer<HeartbeatResponse> onHeartbeat, Consumer<Error> onEnd) {
        return new GroupSession(local, creator, caller, onHeartbeat, onEnd);
    }

    // The next four methods serve the operations on queues, which have authorized their caller. They work on any node.

    /** Returns what the group id is used for. */
    public CompletableFuture<GroupUse> use(String group) {
        return queueNames.use(group);
    }

    /** Fails if a consumer group has this name, which a queue therefore cannot have. */
    public CompletableFuture<Void> requireNoConsumerGroup(String queue) {
        return use(queue).thenAccept(use -> {
            if (use.type() == GroupUse.Type.CONSUMER) {
                throw new BrokerException(GroupConflicts.isConsumerGroup(queue));
            }
        });
    }

    /**
     * Fails if the queue's share group has members (Q21). A consumer group that was created at the same moment as the queue can have its name too.
     * It shares no state with the queue, and must not keep the queue from being deleted.
     */
    public CompletableFuture<Void> requireNoShareMembers(String queue) {
        return use(queue).thenAccept(use -> {
            if (use.type() == GroupUse.Type.SHARE && use.members() > 0) {
                throw new BrokerException(GroupConflicts.hasMembers(queue, use.members()));
            }
        });
    }

    /** Deletes the queue's share group, if it has one. Fails if that has members. */
    public CompletableFuture<Void> deleteShareGroup(String queue) {
        return queueNames.deleteShareGroup(queue);
    }

    // Kafka's clients find the coordinator themselves, and their requests are Kafka's own messages. A handler therefore
    // gets this node's
    // coordinator after the ACL check, and calls it directly, for that group and request only.

    /** Creates the offsets topic if it is missing. The future has the id of the coordinator, or 0 if there is none, and never fails. */
    public CompletableFuture<Integer> findCoordinator(Caller caller, String group) {
        caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_GROUP, group);
        return creator.ready().handle((ready, failure) -> local.topic.coordinatorOf(group));
    }

    /** For joining, leaving, heartbeats and commits. */
    public GroupCoordinator forMember(Caller caller, String group) {
        return coordinator(caller, Operation.OPERATION_READ, group);
    }

    /** As {@link #forMember}, for a member that subscribes to these topics. */
    public GroupCoordinator forSubscriber(Caller caller, String group, List<String> topics) {
        GroupCoordinator coordinator = forMember(caller, group);
        topics.stream()
                .distinct()
                .forEach(topic -> caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic));
        return coordinator;
    }

    /** As {@link #forSubscriber}, for a Streams member, which also learns the partitions of the topics that it writes. */
    public GroupCoordinator forTopology(Caller caller, String group, List<String> read, List<String> written) {
        GroupCoordinator coordinator = forSubscriber(caller, group, read);
        written.forEach(topic -> caller.require(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, topic));
        return coordinator;
    }

    /**
     * For committing offsets in a transaction, together with {@link #forMember}.
     *
     * @param adds true if the commit adds the group's shard to the transaction (V2); false if the producer must have added it (V1)
     */
    public TransactionalProducer forTransaction(
            Caller caller, String group, String transactionalId, long producerId, short producerEpoch, boolean adds) {
        TransactionAccess.requireWrite(caller, transactionalId); // T23
        return local.producer(group, transactionalId, producerId, producerEpoch, adds);
    }

    /** For describing the group and fetching its offsets. */
    public GroupCoordinator forDescribe(Caller caller, String group) {
        return coordinator(caller, Operation.OPERATION_DESCRIBE, group);
    }

    /** For deleting the group or its offsets. */
    public GroupCoordinator forDelete(Caller caller, String group) {
        return coordinator(caller, Operation.OPERATION_DELETE, group);
    }

    private GroupCoordinator coordinator(Caller caller, Operation operation, String group) {
        caller.require(operation, Resource.RESOURCE_GROUP, group);
        return local.coordinator;
    }

    /** Whether the caller may commit and delete offsets of this topic. A denial is audited. */
    public boolean mayChangeOffsets(Caller caller, String topic) {
        return caller.may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
    }

    /** Lists each shard that this node leads, and keeps the groups that the caller may describe. The future fails as {@code list} does. */
    public <G> CompletableFuture<List<G>> listLocal(
            Caller caller,
            BiFunction<GroupCoordinator, Integer, CompletableFuture<List<G>>> list,
            Function<G, String> id) {
        return Futures.all(local.ledShards()
                        .mapToObj(shard -> list.apply(local.coordinator, shard))
                        .toList())
                .thenApply(shards -> shards.stream()
                        .flatMap(List::stream)
                        .filter(group -> caller.seesGroup(id.apply(group)))
                        .toList());
    }
}
