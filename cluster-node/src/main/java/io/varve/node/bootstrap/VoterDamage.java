// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.VoterSet;
import io.varve.metadata.ratis.RaftCheck;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftVote;
import io.varve.metadata.ratis.VoterFile;
import io.varve.node.quorum.KnownVoters;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Damage in this node's Raft directory. The voter may have lost a vote or an acknowledged entry, so the node runs as an observer, with its
 * partitions. The files stay untouched until a quorum offers a new vote, under a new name, or has removed the old one: until then they may be the
 * best copy of the metadata. <i>Thread-safe; only the voter thread changes files.</i>
 */
final class VoterDamage {
    private static final Logger LOG = LoggerFactory.getLogger(VoterDamage.class);

    private final Path directory;
    private final RaftIdentity identity;
    private final KnownVoters known;
    private volatile @Nullable String problem; // volatile: written by the voter thread, read by the poll

    VoterDamage(Path directory, RaftIdentity identity, KnownVoters known) {
        this.directory = directory;
        this.identity = identity;
        this.known = known;
    }

    /** Reads the files that every node has, and adopts the stored voters. */
    void readCommonFiles() throws IOException {
        try {
            known.learn(VoterFile.read(directory));
            RaftDirectory.formatOf(directory);
        } catch (RaftStartException | IOException e) {
            if (!tolerates(e)) {
                throw e;
            }
        }
    }

    /** Returns whether the node can continue without a vote after this failure, and if so records it. */
    boolean tolerates(Exception failure) {
        boolean isNeededForMajority =
                known.nodes().contains(identity.nodeId()) && known.nodes().size() < 3;
        if (isNeededForMajority || !RaftCheck.isDamage(directory, failure)) {
            return false;
        }
        String cause = "the node runs without its vote: " + failure.getMessage();
        problem = cause + "; run varve quorum replace " + identity.nodeId();
        LOG.error("{}; {}", cause, RaftCheck.remedy(Integer.toString(identity.nodeId())));
        return true;
    }

    /** Describes the damage, or returns null if there is none. */
    @Nullable
    String problem() {
        return problem;
    }

    /**
     * Returns whether an empty disk has replaced the voter's. The new disk has promised nothing, so the node can run as an observer. The promises
     * of the lost disk still count until an operator replaces or removes that voter.
     */
    boolean isEmptyDisk(RaftStartException e) {
        return e.kind() == RaftStartException.Kind.DISK_LOST && !RaftDirectory.hasStarted(directory);
    }

    /** Describes a voter that runs on such a disk. */
    String lostDisk() {
        return "the node has lost the disk that it had as a voter of the metadata quorum; if that disk is"
                + " gone permanently, run varve quorum replace " + identity.nodeId()
                + "; if a majority of the voters lost their disks, see docs/operations/recovery.md";
    }

    /** Gives up the damaged vote, if there is one, so that the node can get a new one. */
    void setAside() throws IOException {
        if (problem != null) {
            RaftVote.setAside(directory, identity);
            problem = null;
            LOG.warn("moved the damaged files of {} to its subdirectory damaged", directory);
        }
    }

    /** Stores the voters that an observer has learned. Damaged files are replaced only if this node has no vote among them. */
    void store(VoterSet voters) {
        try {
            if (voters.on(identity.nodeId()).isEmpty()) {
                setAside();
            }
            if (problem == null) {
                VoterFile.write(directory, voters);
            }
        } catch (IOException e) {
            LOG.warn("could not write the voter set to disk: {}", e.toString());
        }
    }
}
