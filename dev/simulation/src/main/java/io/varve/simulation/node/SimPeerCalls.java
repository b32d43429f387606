// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientHost;
import io.varve.simulation.client.NodeCalls;
import io.varve.simulation.client.TransactionRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/** The peer RPCs of a simulated process, over connections that the network's faults affect like all others. */
final class SimPeerCalls implements PeerCalls {
    private final NodeServices node;
    private final NodeCalls calls;

    SimPeerCalls(NodeServices node, ClientHost machine) {
        this.node = node;
        this.calls = new NodeCalls(machine);
    }

    @Override
    public <R extends Message> CompletableFuture<R> call(
            int nodeId, Message request, Class<R> responseType, Duration timeout) {
        CompletableFuture<R> response = new CompletableFuture<>();
        if (node.isAlive()) {
            calls.call(nodeId, new TransactionRequest.Peer(request), timeout.toNanos(), answer -> {
                if (!(answer instanceof ClientAnswer.Value value)) {
                    response.completeExceptionally(new Unreachable("no response", new TimeoutException()));
                } else if (value.value() instanceof io.varve.proto.v1.Error error) {
                    response.completeExceptionally(new BrokerException(error));
                } else {
                    response.complete(responseType.cast(value.value()));
                }
            });
        }
        return response;
    }

    @Override
    public int self() {
        return node.nodeId();
    }
}
