// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.storage.file.DescriptorShares;

/** Signals that the voter must not start or continue. The message is written for the operator. */
public final class RaftStartException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Kind kind;
    private final String hint;

    /** The category of the failure, which determines how the node reacts. */
    public enum Kind {
        /** The directory was never formatted. */
        NOT_FORMATTED,
        /** The directory belongs to another cluster, node or disk. */
        FOREIGN,
        /** Another process uses the directory. */
        LOCKED,
        /** The Raft log was there once and is gone: the voter must not come back under its old name. */
        DISK_LOST,
        /** The Raft log or its snapshots are damaged beyond a torn end. */
        DAMAGED,
        /** This voter has lost state or cannot follow the leader, and must be rebuilt from the other voters. */
        SET_BACK,
        /** This voter was removed from the quorum. */
        NO_VOTE,
        /** Too little free space. */
        DISK_FULL,
        /** A write of the running voter has failed. A new voter can start in the same process, once the directory takes writes again. */
        UNWRITABLE,
        /** The address is in use or is not local. */
        ADDRESS,
        /** A lack of file descriptors, or a similar failure that leaves the directory intact. A new voter can start in the same process. */
        TRANSIENT,
        /** Anything else. */
        OTHER
    }

    public RaftStartException(Kind kind, String message, String hint, Throwable cause) {
        super(message, cause);
        this.kind = kind;
        this.hint = hint;
    }

    public RaftStartException(Kind kind, String message, String hint) {
        super(message);
        this.kind = kind;
        this.hint = hint;
    }

    static RaftStartException noDescriptors(Throwable cause) {
        return new RaftStartException(
                Kind.TRANSIENT,
                "no file descriptor was free for the metadata quorum",
                DescriptorShares.ofThisProcess().advice(),
                cause);
    }

    static RaftStartException unwritable(Throwable cause) {
        return new RaftStartException(
                Kind.UNWRITABLE,
                "a write to its Raft directory has failed: " + RaftSpace.rootMessage(cause),
                "free up space on that disk, or repair it",
                cause);
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the suggested remedy, which may be empty. */
    public String hint() {
        return hint;
    }
}
