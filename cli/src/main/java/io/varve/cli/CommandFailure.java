// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.Map;

/** A command's failure: the message for the user and the exit code for scripts. It has no stack trace. Immutable. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ExitStatus status;
    private final String code;
    private final String reason;
    private final String hint;
    private final transient Map<String, String> metadata;

    /**
     * @param code a canonical RPC code such as {@code NOT_FOUND}
     * @param reason a constant such as {@code UNKNOWN_TOPIC_OR_PARTITION}
     * @param message one sentence that names the affected resource
     * @param hint how to fix the problem, or empty
     */
    public CommandFailure(
            ExitStatus status, String code, String reason, String message, String hint, Map<String, String> metadata) {
        super(message, null, false, false);
        this.status = status;
        this.code = code;
        this.reason = reason;
        this.hint = hint;
        this.metadata = Map.copyOf(metadata);
    }

    public CommandFailure(ExitStatus status, String reason, String message, String hint) {
        this(status, status.rpcCode(), reason, message, hint, Map.of());
    }

    public static CommandFailure usage(String message, String hint) {
        return new CommandFailure(ExitStatus.USAGE, "USAGE", message, hint);
    }

    public static CommandFailure timedOut(String message, String hint) {
        return new CommandFailure(ExitStatus.UNAVAILABLE, "REQUEST_TIMED_OUT", message, hint);
    }

    public static CommandFailure ioError(String message, String hint) {
        return new CommandFailure(ExitStatus.FAILURE, "IO_ERROR", message, hint);
    }

    public static CommandFailure notFound(String message, String hint) {
        return new CommandFailure(ExitStatus.NOT_FOUND, "RESOURCE_NOT_FOUND", message, hint);
    }

    public static CommandFailure addressInUse(String message, String hint) {
        return new CommandFailure(ExitStatus.CONFLICT, "ADDRESS_IN_USE", message, hint);
    }

    public static CommandFailure unusableCertificate(String message, String hint) {
        return new CommandFailure(ExitStatus.FAILURE, "CERTIFICATE_UNUSABLE", message, hint);
    }

    /** Returns a copy with another hint, for a command that has better advice than the node. */
    public CommandFailure withHint(String other) {
        return new CommandFailure(status, code, reason, message(), other, metadata);
    }

    /** Returns a copy with another message. */
    public CommandFailure withMessage(String other) {
        return new CommandFailure(status, code, reason, other, hint, metadata);
    }

    public ExitStatus status() {
        return status;
    }

    public String code() {
        return code;
    }

    public String reason() {
        return reason;
    }

    public String message() {
        return String.valueOf(getMessage());
    }

    public String hint() {
        return hint;
    }

    public Map<String, String> metadata() {
        return metadata;
    }
}
