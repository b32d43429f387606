// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LocalNodeState;
import io.varve.broker.inspection.NodeQueries;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What the admin operations share. <i>Thread-safe.</i>
 *
 * @param image returns the newest metadata of this node
 * @param calls runs the work that must stay off the event loops
 */
public record AdminContext(
        NodeProfile node,
        Supplier<MetadataImage> image,
        Controller controller,
        LocalNodeState local,
        PeerCalls peers,
        Executor calls) {

    public NodeQueries nodes() {
        return new NodeQueries(node.id(), local, peers);
    }

    /** Returns a controller that signs its commands with the caller's principal. */
    Controller controllerFor(Caller caller) {
        return controller.by(caller.principal());
    }

    /** A change reaches the image a moment before it reaches the replicas. This waits for those of this node. */
    CompletableFuture<Void> whenApplied() {
        return local.whenApplied(image.get().index());
    }

    /** Wraps an operation so that an event loop can submit it. It fails when the caller's time is up. */
    <Q, A> Authorized<Q, A> onCallThread(Caller caller, Function<Q, CompletableFuture<A>> operation) {
        return request -> Futures.withBrokerErrors(CompletableFuture.completedFuture(request)
                .thenComposeAsync(caller.metered(operation), calls)
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
    }
}
