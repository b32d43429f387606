// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.runtime.NodeProbe;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeCalls;
import io.varve.simulation.client.TransactionRequest;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** How a simulated controller reaches out to nodes: each question has a stream of its own. */
final class SimReach implements NodeProbe {
    private static final long PATIENCE_NANOS = 1_000_000_000L;

    private final NodeProcess process;
    private final Network network;
    private final @Nullable NodeCalls scrubs; // null in runs without damage, whose logs count as scrubbed

    /** What a controller says when it dials. */
    static final String HELLO = "controller";

    /** What has this registration of a node of a partition? */
    record Question(BrokerRef broker, ReplicaId replica) {}

    SimReach(NodeProcess process, NodeWorld world) {
        this.process = process;
        this.network = world.network();
        this.scrubs = world.plan().shape().damage()
                ? new NodeCalls(new ClientMachine(process, network, world.random().stream("scrubs")))
                : null;
    }

    @Override
    public CompletableFuture<DialResult> dial(BrokerRef broker) {
        CompletableFuture<DialResult> result = new CompletableFuture<>();
        var unused = dial(broker, result, DialResult.SILENT, new StreamHandler() {
            @Override
            public void onOpen() {
                result.complete(DialResult.ANSWERED);
            }

            @Override
            public void onMessage(Object payload) {}

            @Override
            public void onClosed(Closed why) {
                result.complete(
                        switch (why) {
                            case REFUSED -> DialResult.REFUSED;
                            case RESET -> DialResult.RESET;
                            case TIMED_OUT, BY_PEER -> DialResult.SILENT;
                        });
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<ReplicaAnswer> report(BrokerRef broker, ReplicaId replica) {
        CompletableFuture<ReplicaAnswer> result = new CompletableFuture<>();
        NetStream stream = dial(broker, result, new ReplicaAnswer.Unreachable(), new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                result.complete((ReplicaAnswer) payload);
            }

            @Override
            public void onClosed(Closed why) {
                result.complete(new ReplicaAnswer.Unreachable());
            }
        });
        stream.send(new Question(broker, replica));
        return result;
    }

    @Override
    public CompletableFuture<Optional<ScrubReplicaResponse>> scrub(int node, ScrubReplicaRequest request) {
        if (scrubs == null) {
            return NodeProbe.super.scrub(node, request);
        }
        CompletableFuture<Optional<ScrubReplicaResponse>> result = new CompletableFuture<>();
        scrubs.call(
                node,
                new TransactionRequest.Peer(request),
                PATIENCE_NANOS,
                answer -> result.complete(
                        answer instanceof ClientAnswer.Value value && value.value() instanceof ScrubReplicaResponse step
                                ? Optional.of(step)
                                : Optional.empty()));
        return result;
    }

    private <T> NetStream dial(BrokerRef to, CompletableFuture<T> result, T none, StreamHandler handler) {
        NetStream stream = network.dial(process.node(), to.nodeId(), StreamKind.CONTROLLER, HELLO, handler);
        process.after(PATIENCE_NANOS, "question is over", null, () -> {
            stream.close();
            result.complete(none);
        });
        return stream;
    }

    /** The other end. */
    static StreamHandler accept(NetStream stream, Function<Question, ReplicaAnswer> replicas) {
        return new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                stream.send(replicas.apply((Question) payload));
            }

            @Override
            public void onClosed(Closed why) {}
        };
    }
}
