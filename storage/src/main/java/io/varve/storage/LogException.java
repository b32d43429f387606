// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.storage.file.FullDisk;
import java.io.IOException;

/**
 * A failure of a log or a storage directory. The {@link Kind} tells the caller how to react. The message names the file or the log, and the
 * actual and the expected value.
 *
 * <p><i>Immutable.</i>
 */
public final class LogException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The kinds of failure that callers handle differently. */
    public enum Kind {
        /** No space, quota or inodes are left. Reads still work, and the log accepts appends again after {@link PartitionLog#reopen()}. */
        DISK_FULL,
        /** An I/O operation failed. A failed flush is never retried (P36): the directory stays offline until it is opened again. */
        IO,
        /** Data that had been durable is corrupt (P34). It is never served and never truncated. */
        DAMAGED,
        /** The log or the directory is closed, has already failed, or was deleted. */
        CLOSED,
        /** The offset is below the log start offset or above the log end offset. */
        OUT_OF_RANGE,
        /** Another process uses the directory. */
        LOCKED,
        /** The directory was never formatted. */
        NOT_FORMATTED,
        /** The directory belongs to another cluster, node or product, or was written by a newer version. */
        FOREIGN
    }

    private final Kind kind;

    public LogException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public LogException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** Wraps an I/O error as DISK_FULL or IO. {@code doing} names the operation and begins the message, as in "log a-0: write at 17". */
    public static LogException of(String doing, IOException cause) {
        if (cause instanceof LogException known) {
            return known;
        }
        String message = String.valueOf(cause.getMessage());
        Kind kind = FullDisk.isCauseOf(cause) ? Kind.DISK_FULL : Kind.IO;
        return new LogException(kind, doing + " failed: " + message, cause);
    }
}
