// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

/**
 * A failure to start or format a node that the operator can fix. It has a reason for scripts, a one-sentence message and a hint at the remedy. It
 * is printed without a stack trace.
 */
public final class StartFailure extends Exception {

    private static final long serialVersionUID = 1L;

    private final Reason reason;
    private final String hint;

    /** The kind of failure, with the process's exit code. */
    public enum Reason {
        USAGE(2),
        INVALID_CONFIG(2),
        NOT_FORMATTED(4),
        ALREADY_FORMATTED(4),
        DIRECTORY_IN_USE(4),
        DIRECTORY_UNUSABLE(1),
        DIRECTORY_DAMAGED(1),
        DIRECTORY_FOREIGN(4),
        DISK_LOST(4),
        INCONSISTENT_CLUSTER_ID(4),
        INCONSISTENT_NODE_ID(4),
        DUPLICATE_BROKER_REGISTRATION(4),
        UNSUPPORTED_VERSION(4),
        NODES_RUNNING(4),
        ACL_MODE_NOT_CHOSEN(4),
        NOT_ENOUGH_MEMORY(4),
        ADDRESS_IN_USE(4),
        ADDRESS_UNUSABLE(1),
        QUORUM_UNAVAILABLE(1),
        /** The voter was restored from an older copy. The node recovers by restarting itself. */
        VOTER_SET_BACK(1),
        DISK_FULL(1),
        CERTIFICATE_UNUSABLE(1),
        KAFKA_STORAGE_ERROR(1),
        UNKNOWN_SERVER_ERROR(1);

        private final int exitCode;

        Reason(int exitCode) {
            this.exitCode = exitCode;
        }

        public int exitCode() {
            return exitCode;
        }
    }

    public StartFailure(Reason reason, String message, String hint) {
        super(message);
        this.reason = reason;
        this.hint = hint;
    }

    public StartFailure(Reason reason, String message, String hint, Throwable cause) {
        super(message, cause);
        this.reason = reason;
        this.hint = hint;
    }

    public Reason reason() {
        return reason;
    }

    /** Returns the remedy, or an empty string if there is none. */
    public String hint() {
        return hint;
    }
}
