// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Outcome;

/**
 * Receives one report for every batch that was certainly not appended. The node implements this interface for its
 * metrics and its log. Its methods are called on loops, and must not block. <i>Thread-safe.</i>
 */
public interface RefusedBatches {
    /** The API through which a batch reached the node. */
    enum Path {
        KAFKA,
        GRPC_STREAM,
        GRPC_UNARY,
        HTTP
    }

    /**
     * The client that sent a batch.
     *
     * @param clientId untrusted text; empty if the client did not send one
     * @param host the client's address
     */
    record Sender(Path path, String clientId, String host) {
        Sender(Path path, Caller caller) {
            this(path, caller.clientId(), caller.origin().host());
        }
    }

    /**
     * Reports one rejected batch.
     *
     * @param reason the name of an error reason, such as INVALID_RECORD
     * @param detail the error message, which may contain untrusted text
     */
    void refused(Sender sender, String reason, String detail);

    /** Reports a failed append, unless its outcome is indeterminate: such a batch may be in the log. */
    default void failed(Sender sender, Error error) {
        if (error.getOutcome() != Outcome.OUTCOME_INDETERMINATE) {
            refused(sender, ErrorReasons.name(error.getReason()), error.getMessage());
        }
    }
}
