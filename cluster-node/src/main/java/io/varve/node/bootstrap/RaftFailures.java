// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ratis.RaftStartException;
import io.varve.node.bootstrap.StartFailure.Reason;
import java.io.IOException;
import java.nio.file.Path;

/** Translates a voter's {@link RaftStartException} into a {@link StartFailure}. */
public final class RaftFailures {

    private RaftFailures() {}

    public static StartFailure toStartFailure(Path directory, RaftStartException e) {
        Reason reason = switch (e.kind()) {
            case NOT_FORMATTED -> Reason.NOT_FORMATTED;
            case FOREIGN -> Reason.DIRECTORY_FOREIGN;
            case LOCKED -> Reason.DIRECTORY_IN_USE;
            case DISK_LOST -> Reason.DISK_LOST;
            case DAMAGED -> Reason.DIRECTORY_DAMAGED;
            case SET_BACK -> Reason.VOTER_SET_BACK;
            case NO_VOTE, TRANSIENT -> Reason.QUORUM_UNAVAILABLE;
            case DISK_FULL -> Reason.DISK_FULL;
            case ADDRESS -> Reason.ADDRESS_IN_USE;
            case UNWRITABLE, OTHER -> Reason.DIRECTORY_UNUSABLE;
        };
        String hint = e.hint().isEmpty() ? "the raft directory is " + directory : e.hint();
        return new StartFailure(reason, String.valueOf(e.getMessage()), hint, e);
    }

    static StartFailure unusable(Path directory, IOException e) {
        return new StartFailure(
                Reason.DIRECTORY_UNUSABLE,
                "cannot use the raft directory %s: %s".formatted(directory, e.getMessage()),
                "make sure that it is a directory and that this user can write to it",
                e);
    }
}
