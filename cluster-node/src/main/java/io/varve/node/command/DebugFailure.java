// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

/** A file or topic that was passed to {@code varve debug} does not exist. It is printed without a stack trace. */
public final class DebugFailure extends Exception {
    private static final long serialVersionUID = 1L;

    /** The exit code for a file or topic that does not exist. */
    public static final int EXIT_CODE = 3;

    private final String hint;

    private DebugFailure(String reason, String message, String hint) {
        super(reason + ": " + message);
        this.hint = hint;
    }

    static DebugFailure noSuchFile(String message, String hint) {
        return new DebugFailure("NO_SUCH_FILE", message, hint);
    }

    static DebugFailure noSuchTopic(String message, String hint) {
        return new DebugFailure("UNKNOWN_TOPIC_OR_PARTITION", message, hint);
    }

    public String hint() {
        return hint;
    }
}
