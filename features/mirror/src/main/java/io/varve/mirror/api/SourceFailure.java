// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

/**
 * Why a call to the source failed. Any call may be repeated.
 *
 * @param message one sentence for an operator, in lower case and without a full stop. It never contains a secret.
 */
public record SourceFailure(Reason reason, String message) {
    /** The names are stable: commands print them. */
    public enum Reason {
        /** The source file is missing or invalid, or the node does not allow {@code --source} (X2). */
        INVALID_SOURCE_FILE,
        /** The address guard refused a broker's address (X3). */
        ADDRESS_REFUSED,
        /** A name did not resolve, or a connection could not be opened. */
        UNREACHABLE,
        /** An open connection was closed, or a response did not arrive in time. */
        DISCONNECTED,
        TLS_FAILED,
        AUTHENTICATION_FAILED,
        /** The link's principal lacks a permission, which the message names. */
        NOT_AUTHORIZED,
        /** This node's backup key is missing, or does not open the source's state (X26). */
        WRONG_KEY,
        /** A broker reported another cluster id than the link's (X3). */
        WRONG_CLUSTER,
        /** The response is not valid in Kafka's protocol. */
        MALFORMED,
        /** The response exceeds the memory for responses (X25). */
        OVERSIZED,
        /** The source does not have this request, or only in versions that are too old. */
        UNSUPPORTED,
        /** The broker is not the leader in the epoch that was named, or there is no leader. The caller needs new metadata. */
        NOT_LEADER,
        /**
         * The broker does not know the topic, its id or the partition. A broker with old metadata also says so, and therefore one such answer does
         * not prove a deletion.
         */
        UNKNOWN_TOPIC,
        /** The fetch offset is below the log start or above the log end. {@link Source#listOffsets} tells which. */
        OFFSET_OUT_OF_RANGE,
        /** The group has offsets in an open transaction. */
        UNSTABLE_OFFSETS,
        /** The source has no authorizer. */
        ACLS_DISABLED,
        /** A temporary condition on the source, such as a coordinator that is moving or loading. */
        UNAVAILABLE,
        /** A quota of the source left this partition out of a fetch. The caller may fetch again at once, because the client delays that fetch. */
        THROTTLED,
        /** Any other error code, which the message names. */
        SOURCE_ERROR,
        /** The client was closed, because the link was deleted or the node is stopping. */
        CLOSED
    }

    @Override
    public String toString() {
        return reason + ": " + message;
    }
}
