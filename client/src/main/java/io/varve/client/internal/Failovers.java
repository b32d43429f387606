// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.proto.v1.ClusterMetadata;
import io.varve.proto.v1.NodeMetadata;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Ends the waits for a node that the cluster has fenced or marked as stalled. The metadata names no coordinators, so this is
 * how the client learns that they have moved when the node itself is silent. <i>Thread-safe.</i>
 */
public final class Failovers {
    /** Each failover is announced again after this time, since a node that applies it later still names the old coordinator. */
    private static final long REPEAT_NANOS = 500_000_000;

    private static final String FENCED_ADDRESS = "fencedAddress";

    private final Routes routes;
    private final NodeChoice choice;
    private final Timer timer;
    private final Set<Listener> listeners = ConcurrentHashMap.newKeySet();
    private final Set<Integer> announced = new HashSet<>(); // confined to the timer thread

    /** Called on the client's timer thread, and must not block. */
    public interface Listener {
        /** @param error the retriable error with which to fail abandoned calls */
        void fenced(NodeAddress address, ErrorDetails error);
    }

    Failovers(Routes routes, NodeChoice choice, Timer timer) {
        this.routes = routes;
        this.choice = choice;
        this.timer = timer;
    }

    public void add(Listener listener) {
        listeners.add(listener);
    }

    public void remove(Listener listener) {
        listeners.remove(listener);
    }

    /** Returns the call, which now fails with an unknown outcome when a node that it depends on is fenced. */
    public <R> CompletableFuture<R> guard(CompletableFuture<R> call, Predicate<NodeAddress> dependsOn) {
        Listener listener = (address, error) -> {
            if (dependsOn.test(address)) {
                call.completeExceptionally(Exceptions.of(error));
            }
        };
        add(listener);
        var unused = call.whenComplete((answer, failure) -> remove(listener));
        return call;
    }

    /** Returns whether a call was abandoned, which says nothing about the node that it was sent to. */
    public static boolean caused(ErrorDetails error) {
        return error.metadata().containsKey(FENCED_ADDRESS);
    }

    /** Announces newly fenced nodes, after the routes are updated. Ignores the source: an isolated node lists itself before its roles move. */
    void learn(ClusterMetadata metadata, NodeAddress source) {
        announced.removeIf(node -> !routes.isFenced(node));
        for (NodeMetadata node : metadata.getNodesList()) {
            int id = node.getId();
            NodeAddress address = Routes.addressOf(node);
            boolean isFenced = node.getFenced() && routes.isFenced(id) && routes.nodeAt(address) == id;
            if (isFenced && !address.equals(source) && announced.add(id)) {
                announce(id, address);
                timer.after(REPEAT_NANOS, () -> announce(id, address));
            }
        }
    }

    private void announce(int node, NodeAddress address) {
        choice.fenced(address);
        ErrorDetails error = new ErrorDetails(
                ErrorCode.UNAVAILABLE,
                "NETWORK_EXCEPTION",
                "the client stopped waiting for a response, because node " + node + " at " + address
                        + " is fenced or stalled",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of(FENCED_ADDRESS, address.toString()),
                null);
        List.copyOf(listeners).forEach(listener -> listener.fenced(address, error)); // Retries add listeners.
    }
}
