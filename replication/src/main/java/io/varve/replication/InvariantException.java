// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** An invariant of a replica is violated, because of a bug or of corrupt memory or disk contents. The replica stops permanently. */
public class InvariantException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public InvariantException(String message) {
        super(message);
    }

    /** Wraps an unexpected exception, which stops the replica in the same way. */
    public InvariantException(String message, Throwable cause) {
        super(message, cause);
    }
}
