// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.proto.internal.v1.IssueOwnerTokenRequest;
import io.varve.proto.internal.v1.IssueOwnerTokenResponse;
import io.varve.proto.v1.DelegateOwnerRequest;
import io.varve.proto.v1.DelegateOwnerResponse;
import io.varve.proto.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;

/**
 * Obtains tokens of other nodes for this node's owner, so that the secret in the owner file stays worthless on other machines. Nodes already
 * trust each other to name the principal of a forwarded request. <i>Thread-safe.</i>
 */
public record OwnerDelegation(Authentication authentication, PeerCalls peers, AuditLog audit) {
    public CompletableFuture<DelegateOwnerResponse> delegate(Caller caller, DelegateOwnerRequest request) {
        caller.authorize(request);
        // A delegated token that bought the next one would never expire.
        if (!authentication.usedOwnerFile(caller)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED,
                    caller.principal() + " may not get an owner's token: only the reader of this node's owner file may",
                    "run the command on a node's machine, with --owner DIRECTORY");
        }
        return tokenOf(request.getNodeId(), caller).thenApply(issued -> {
            audit.changed(caller, "delegated the owner login to node " + request.getNodeId());
            return DelegateOwnerResponse.newBuilder()
                    .setToken(issued.getToken())
                    .setLifetimeMs(issued.getLifetimeMs())
                    .build();
        });
    }

    private CompletableFuture<IssueOwnerTokenResponse> tokenOf(int nodeId, Caller caller) {
        if (nodeId == peers.self()) {
            return CompletableFuture.completedFuture(authentication.issueOwnerToken());
        }
        return peers.call(
                        nodeId,
                        IssueOwnerTokenRequest.getDefaultInstance(),
                        IssueOwnerTokenResponse.class,
                        caller.timeLeft())
                .exceptionally(failure -> {
                    throw new BrokerException(
                            ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                            "node " + peers.self() + " could not get an owner's token from node " + nodeId + ": "
                                    + BrokerException.unwrap(failure).getMessage(),
                            "try again soon");
                });
    }
}
