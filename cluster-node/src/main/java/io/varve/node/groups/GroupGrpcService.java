// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteGroupsResponse;
import io.varve.proto.v1.DeleteOffsetsRequest;
import io.varve.proto.v1.DeleteOffsetsResponse;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.DescribeGroupsResponse;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.RemoveMembersRequest;
import io.varve.proto.v1.RemoveMembersResponse;
import io.varve.proto.v1.ResetOffsetsRequest;
import io.varve.proto.v1.ResetOffsetsResponse;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** {@code varve.v1.GroupService}. *Thread-safe.* */
public final class GroupGrpcService extends GroupServiceGrpc.GroupServiceImplBase implements AutoCloseable {
    private final GroupCoordinator coordinator;
    private final GroupCalls calls;
    private final GroupLags lags;
    private final OffsetResets resets;
    private final GroupWatch watch;
    private final EventLoopGroup workers;
    private final Executor answers;
    private final Set<MemberStream> streams = ConcurrentHashMap.newKeySet();

    /**
     * @param others the way to the nodes that look after other groups
     * @param workers frame what streams say
     * @param answers end single calls
     */
    public GroupGrpcService(
            GroupCoordinator coordinator,
            InternalTopic coordinators,
            InternalTopicCreator topic,
            PartitionLookup lookup,
            PartitionQueries offsets,
            PeerCalls others,
            EventLoopGroup workers,
            Executor answers) {
        this.coordinator = coordinator;
        LocalGroups here = new LocalGroups(coordinator, coordinators);
        this.calls = new GroupCalls(coordinators, topic, here, others);

        this.lags = new GroupLags(offsets, System::currentTimeMillis);
        this.watch = new GroupWatch(here, lags);
        this.resets = new OffsetResets(calls, lookup, offsets);
        this.workers = workers;
        this.answers = answers;
    }

    /** The groups of this node, for its metrics. */
    public GroupWatch watch() {
        return watch;
    }

    private static GroupClient caller() {

        return CallContext.caller().asGroupClient();
    }

    private static GroupCalls.Asker asker() {
        return new GroupCalls.Asker(
                caller(), Deadline.after(CallContext.caller().timeLeft().toNanos(), TimeUnit.NANOSECONDS), true);
    }

    @Override
    public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> client) {
        ((ServerCallStreamObserver<SessionResponse>) client).setOnCancelHandler(() -> {}); // told by onError, too
        MemberStream stream = new MemberStream(coordinator, calls, caller(), client, workers, streams::remove);
        streams.add(stream);
        return stream;
    }

    @Override
    public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> observer) {
        send(calls.heartbeat(asker(), request), observer);
    }

    @Override
    public void commitOffsets(CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> observer) {
        send(calls.commit(asker(), request), observer);
    }

    @Override
    public void fetchOffsets(FetchOffsetsRequest request, StreamObserver<FetchOffsetsResponse> observer) {
        send(calls.fetch(asker(), request).thenApply(new VisibleTopics(CallContext.caller())::of), observer);
    }

    @Override
    public void resetOffsets(ResetOffsetsRequest request, StreamObserver<ResetOffsetsResponse> observer) {
        send(resets.reset(asker(), request), observer);
    }

    @Override
    public void deleteOffsets(DeleteOffsetsRequest request, StreamObserver<DeleteOffsetsResponse> observer) {
        send(calls.deleteOffsets(asker(), request), observer);
    }

    @Override
    public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> observer) {
        Caller rights = CallContext.caller();
        send(
                calls.list(asker(), request).thenApply(all -> {
                    var visible = all.toBuilder().clearGroups();
                    all.getGroupsList().stream()
                            .filter(group -> rights.seesGroup(group.getGroup()))
                            .forEach(visible::addGroups);
                    return visible.build();
                }),
                observer);
    }

    @Override
    public void describeGroups(DescribeGroupsRequest request, StreamObserver<DescribeGroupsResponse> observer) {
        send(
                describe(request)
                        .thenApply(groups -> DescribeGroupsResponse.newBuilder()
                                .addAllGroups(groups)
                                .build()),
                observer);
    }

    private CompletableFuture<List<GroupDescription>> describe(DescribeGroupsRequest request) {
        GroupCalls.Asker asker = asker();
        VisibleTopics visible = new VisibleTopics(CallContext.caller());
        return calls.describe(asker, request)
                .thenApply(groups -> groups.stream().map(visible::of).toList())
                .thenCompose(groups -> request.getIncludeLag()
                        ? lags.fill(groups, asker.timeLeft())
                        : CompletableFuture.completedFuture(groups));
    }

    /** With its lag; for the call that is answered on this thread. */
    public CompletableFuture<GroupDescription> describe(String group) {
        return describe(DescribeGroupsRequest.newBuilder()
                        .addGroups(group)
                        .setIncludeLag(true)
                        .build())
                .thenApplyAsync(groups -> groups.get(0), answers);
    }

    @Override
    public void deleteGroups(DeleteGroupsRequest request, StreamObserver<DeleteGroupsResponse> observer) {
        send(calls.delete(asker(), request), observer);
    }

    @Override
    public void removeMembers(RemoveMembersRequest request, StreamObserver<RemoveMembersResponse> observer) {
        send(calls.removeMembers(asker(), request), observer);
    }

    /** Not on the loop that all groups live on. */
    private <T> void send(CompletableFuture<T> answer, StreamObserver<T> observer) {
        Replies.send(answer.thenApplyAsync(value -> value, answers), observer);
    }

    /** Ends all sessions; their members go on elsewhere. */
    @Override
    public void close() {
        streams.forEach(MemberStream::shutDown);
    }
}
