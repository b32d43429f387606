// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.DelegateOwnerRequest;
import io.varve.proto.v1.DelegateOwnerResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.OwnerServiceGrpc;
import io.varve.transport.CallFailure;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Asks the owner's node for a token that another node accepts. Its callbacks run sequentially. */
final class OwnerCall extends ClientCall.Listener<DelegateOwnerResponse> {
    private static final long TIMEOUT_SECONDS = 10;

    private final CompletableFuture<NodeLogin.Token> result = new CompletableFuture<>();

    /** Returns the token; fails with a {@link StatusRuntimeException}. */
    CompletableFuture<NodeLogin.Token> start(Connections connections, NodeAddress ownNode, int nodeId) {
        var call = connections.start(
                ownNode,
                OwnerServiceGrpc.getDelegateOwnerMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                this);
        call.request(2);
        call.sendMessage(DelegateOwnerRequest.newBuilder().setNodeId(nodeId).build());
        call.halfClose();
        return result;
    }

    @Override
    public void onMessage(DelegateOwnerResponse response) {
        result.complete(NodeLogin.Token.issued(response.getToken(), response.getLifetimeMs()));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        if (result.isDone()) {
            return;
        }
        StatusRuntimeException failure = status.asRuntimeException(trailers);
        result.completeExceptionally(
                ErrorReasons.fromThrowable(failure).isPresent()
                        ? failure
                        : ErrorReasons.toStatus(ErrorReasons.error(
                                ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                                "the owner's node did not return a token: " + CallFailure.text(failure),
                                "",
                                Outcome.OUTCOME_NOT_APPLIED,
                                Map.of())));
    }
}
