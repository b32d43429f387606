// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.runtime;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The network calls from the controller to other nodes. Every future eventually completes, on any thread.
 * <i>Thread-safe.</i>
 */
public interface NodeProbe {

    /** An implementation that reaches no node, so failures are detected only by the session timeout. */
    NodeProbe NONE = new NodeProbe() {
        @Override
        public CompletableFuture<DialResult> dial(BrokerRef broker) {
            return CompletableFuture.completedFuture(DialResult.SILENT);
        }

        @Override
        public CompletableFuture<ReplicaAnswer> report(BrokerRef broker, ReplicaId replica) {
            return CompletableFuture.completedFuture(new ReplicaAnswer.Unreachable());
        }
    };

    /** Tries once to connect to the node's peer port. */
    CompletableFuture<DialResult> dial(BrokerRef broker);

    /** Asks this registration of the node for the state of one of its replicas. */
    CompletableFuture<ReplicaAnswer> report(BrokerRef broker, ReplicaId replica);

    /**
     * Asks the node to verify the next part of a replica's log (H10). The result is empty if the node does not respond, or cannot use the log.
     * The default reports an intact log, so a probe of real nodes must override it.
     */
    default CompletableFuture<Optional<ScrubReplicaResponse>> scrub(int node, ScrubReplicaRequest request) {
        return CompletableFuture.completedFuture(
                Optional.of(ScrubReplicaResponse.newBuilder().setFinished(true).build()));
    }
}
