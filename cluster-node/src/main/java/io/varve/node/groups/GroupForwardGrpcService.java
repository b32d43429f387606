// SPDX-License-Identifier: Apache-2.0
package io.varve.node.groups;

import io.grpc.stub.StreamObserver;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Origin;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.grpc.call.Replies;
import io.varve.node.peer.PeerListener;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.ForwardGroupCallResponse;
import io.varve.proto.internal.v1.GroupForwardServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** {@code varve.internal.v1.GroupForwardService}: does what another node's client asked for, here or not at all. *Thread-safe.* */
public final class GroupForwardGrpcService extends GroupForwardServiceGrpc.GroupForwardServiceImplBase {
    private final LocalGroups here;
    private final Executor answers;
    private final Authentication authentication;

    /** @param answers end the calls: the port between nodes has threads that must not wait */
    public GroupForwardGrpcService(
            GroupCoordinator coordinator, InternalTopic coordinators, Authentication authentication, Executor answers) {
        this.authentication = authentication;
        this.here = new LocalGroups(coordinator, coordinators);
        this.answers = answers;
    }

    @Override
    public void forwardGroupCall(ForwardGroupCallRequest request, StreamObserver<ForwardGroupCallResponse> observer) {
        Replies.send(answer(request), observer, answers, () -> {});
    }

    private CompletableFuture<ForwardGroupCallResponse> answer(ForwardGroupCallRequest request) {
        ForwardGroupCallResponse.Builder response = ForwardGroupCallResponse.newBuilder();
        GroupClient caller = caller(request);
        return (switch (request.getRequestCase()) {
                    case HEARTBEAT ->
                        here.heartbeat(caller, request.getHeartbeat()).thenApply(response::setHeartbeat);
                    case COMMIT_OFFSETS ->
                        here.commit(caller, request.getCommitOffsets()).thenApply(response::setCommitOffsets);
                    case FETCH_OFFSETS -> here.fetch(request.getFetchOffsets()).thenApply(response::setFetchOffsets);
                    case DELETE_OFFSETS ->
                        here.deleteOffsets(caller, request.getDeleteOffsets()).thenApply(response::setDeleteOffsets);
                    case LIST_GROUPS -> here.list(request.getListGroups()).thenApply(response::setListGroups);
                    case DESCRIBE_GROUPS ->
                        here.describe(request.getDescribeGroups()).thenApply(response::setDescribeGroups);
                    case DELETE_GROUPS ->
                        here.delete(caller, request.getDeleteGroups()).thenApply(response::setDeleteGroups);
                    case REMOVE_MEMBERS ->
                        here.removeMembers(caller, request.getRemoveMembers()).thenApply(response::setRemoveMembers);
                    case REQUEST_NOT_SET ->
                        CompletableFuture.<ForwardGroupCallResponse.Builder>failedFuture(
                                ErrorReasons.toStatus(ErrorReasons.error(
                                        ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                                        "a call about groups that this release does not know")));
                })
                .thenApply(ForwardGroupCallResponse.Builder::build);
    }

    /** Their call was judged where it arrived; which topics a pattern means for them is decided here. */
    private GroupClient caller(ForwardGroupCallRequest request) {
        return authentication
                .forwarded(request.getPrincipal(), new Origin(PeerListener.ENDPOINT, address(request)))
                .during("", request.getClientId(), io.varve.broker.security.Caller.DEFAULT_TIMEOUT)
                .asGroupClient();
    }

    private static InetAddress address(ForwardGroupCallRequest request) {
        try {
            return InetAddress.getByAddress(request.getClientAddress().toByteArray());
        } catch (UnknownHostException e) { // neither 4 nor 16 bytes
            return InetAddress.getLoopbackAddress();
        }
    }
}
