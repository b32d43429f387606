// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.client.ErrorCode;

/** The exit codes of the command line. Scripts depend on the numbers, so they never change. */
public enum ExitStatus {
    OK(0, "OK", "The command succeeded."),
    FAILURE(1, "UNKNOWN", "The command failed for a reason that has no code of its own."),
    USAGE(2, "INVALID_ARGUMENT", "The command line or the request is invalid. Repeating it does not help."),
    NOT_FOUND(3, "NOT_FOUND", "A topic, group, file or other resource does not exist."),
    CONFLICT(4, "FAILED_PRECONDITION", "A resource already exists, is in use, or is not in the required state."),
    DENIED(5, "PERMISSION_DENIED", "Authentication failed, or a permission is missing."),
    UNAVAILABLE(6, "UNAVAILABLE", "The cluster is unavailable or overloaded, or the request timed out."),
    PARTIAL(7, "ABORTED", "The command acted on several items, and only some of them succeeded."),
    NO_VALUE(8, "NOT_FOUND", "The topic exists, but the key has no record or was deleted."),
    UNHEALTHY(
            10,
            "FAILED_PRECONDITION",
            "The command ran, and found that the cluster or the inspected resource is not healthy.");

    private final int code;
    private final String rpcCode;
    private final String meaning;

    ExitStatus(int code, String rpcCode, String meaning) {
        this.code = code;
        this.rpcCode = rpcCode;
        this.meaning = meaning;
    }

    /** Returns the description for the command reference. */
    public String meaning() {
        return meaning;
    }

    public int code() {
        return code;
    }

    /** Returns the canonical RPC code for failures that have no more specific one. */
    public String rpcCode() {
        return rpcCode;
    }

    static ExitStatus of(ErrorCode code) {
        return switch (code) {
            case INVALID_ARGUMENT, OUT_OF_RANGE -> USAGE;
            case NOT_FOUND -> NOT_FOUND;
            case ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED -> CONFLICT;
            case PERMISSION_DENIED, UNAUTHENTICATED -> DENIED;
            case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> UNAVAILABLE;
            case CANCELLED, UNKNOWN, UNIMPLEMENTED, INTERNAL, DATA_LOSS -> FAILURE;
        };
    }
}
