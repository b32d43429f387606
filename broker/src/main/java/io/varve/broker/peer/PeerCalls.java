// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Calls the {@code varve.internal.v1} services of other nodes. The node implements this interface. No method blocks.
 * <i>Thread-safe.</i>
 */
public interface PeerCalls {
    /**
     * Sends one request to a node. The type of the request selects the RPC.
     *
     * @return a future that completes on any thread. It fails with a {@link BrokerException} if the other node reported
     *     an error, and with {@link Unreachable} if no response arrived within the timeout.
     */
    <R extends Message> CompletableFuture<R> call(int nodeId, Message request, Class<R> responseType, Duration timeout);

    /** Returns the id of this node. */
    int self();

    /**
     * Forwards a request for the {@link LeaderRouter}. Unlike {@link #call}, the future fails only with a {@link
     * BrokerException}; an unreachable node is reported as NETWORK_EXCEPTION.
     *
     * @param ifLost the outcome to report if the request was sent and no response arrived
     */
    default <R extends Message> CompletableFuture<R> forward(
            int nodeId, Message request, Class<R> responseType, Duration timeout, Outcome ifLost) {
        return call(nodeId, request, responseType, timeout).exceptionally(failure -> {
            if (BrokerException.unwrap(failure) instanceof Unreachable lost) {
                throw new BrokerException(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NETWORK_EXCEPTION,
                        "node " + self() + " could not forward the request to the leader, node " + nodeId + ": "
                                + lost.getMessage(),
                        "try again soon",
                        lost.wasSent ? ifLost : Outcome.OUTCOME_NOT_APPLIED,
                        Map.of("leader", Integer.toString(nodeId))));
            }
            throw new BrokerException(BrokerException.errorOf(failure));
        });
    }

    /** The other node did not respond. The cause, if there is one, is the transport's own failure. */
    final class Unreachable extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final boolean wasSent;

        /** @param cause null if the request was never sent */
        public Unreachable(String why, @Nullable Throwable cause) {
            super(why, cause, false, false);
            this.wasSent = cause != null;
        }
    }
}
