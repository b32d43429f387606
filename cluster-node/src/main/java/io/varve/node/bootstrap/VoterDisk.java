// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftSpace;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's voter stopped while its Raft directory takes no writes (ADR 30). The node serves its partitions as an observer meanwhile.
 * <i>Thread-safe; only the voter thread changes it.</i>
 */
final class VoterDisk {
    private static final Logger LOG = LoggerFactory.getLogger(VoterDisk.class);

    private final Path directory;
    private final RaftIdentity identity;
    private volatile @Nullable String problem; // volatile: written by the voter thread, read by the poll

    VoterDisk(Path directory, RaftIdentity identity) {
        this.directory = directory;
        this.identity = identity;
    }

    /** Returns whether the failure of a voter, or of its restart, may end when the disk recovers, and if so records it. */
    boolean tolerates(Exception failure) {
        boolean mayPass = failure instanceof IOException
                || RaftSpace.isCauseOf(failure)
                || (failure instanceof RaftStartException known
                        && (known.kind() == Kind.UNWRITABLE || known.kind() == Kind.OTHER));
        if (mayPass) {
            describe(failure);
            LOG.warn("{}", problem);
        }
        return mayPass;
    }

    /** Returns whether a voter may start. After a failure, this tries a write. */
    boolean isWritable() {
        if (problem != null) {
            try {
                RaftSpace.probe(directory, identity);
                problem = null;
                LOG.info("{} takes writes again, so this node's voter restarts", directory);
            } catch (IOException | RaftStartException e) {
                describe(e);
            }
        }
        return problem == null;
    }

    private void describe(Exception failure) {
        String cause = RaftSpace.rootMessage(failure);
        problem = "its voter has stopped until it can write again: "
                + (cause.contains(directory.toString()) ? cause : directory + ": " + cause);
    }

    /** Describes why the voter is stopped, or returns null if the disk does not stop it. */
    @Nullable
    String problem() {
        return problem;
    }
}
