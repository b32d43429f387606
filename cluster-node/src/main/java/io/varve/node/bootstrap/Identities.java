// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.VoterId;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.QuorumConfig;
import io.varve.node.config.VoterAddress;
import io.varve.proto.Uuids;
import io.varve.storage.DirectoryIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reads the identity of a directory, and checks that it belongs to the node and the cluster that it is used for. */
public final class Identities {

    private Identities() {}

    public static void requireNode(Path directory, DirectoryIdentity identity, int nodeId) throws StartFailure {
        if (identity.nodeId() != nodeId) {
            throw new StartFailure(
                    Reason.INCONSISTENT_NODE_ID,
                    "the directory %s belongs to node %d, but node.id is %d"
                            .formatted(directory, identity.nodeId(), nodeId),
                    "set node.id to %d, or storage.directories to the directory of node %d"
                            .formatted(identity.nodeId(), nodeId));
        }
    }

    /** @param clusterId in base64; an empty string accepts any cluster */
    public static void requireCluster(Path directory, DirectoryIdentity identity, String clusterId)
            throws StartFailure {
        String found = Uuids.toText(identity.clusterId());
        if (!clusterId.isEmpty() && !found.equals(clusterId)) {
            throw new StartFailure(
                    Reason.INCONSISTENT_CLUSTER_ID,
                    "the directory %s belongs to cluster %s, not to cluster %s".formatted(directory, found, clusterId),
                    "use the cluster id of the directory, or set storage.directories to another directory");
        }
    }

    /** Returns how the node's Raft directory was formatted, or empty if it is not formatted. */
    public static Optional<RaftFormat> raftFormat(NodeConfig config) throws StartFailure {
        Path directory = config.storage().raftDirectory();
        try {
            return RaftDirectory.formatOf(directory);
        } catch (RaftStartException e) {
            throw RaftFailures.toStartFailure(directory, e);
        } catch (IOException e) {
            throw new StartFailure(
                    Reason.DIRECTORY_UNUSABLE,
                    "cannot read the raft directory %s: %s".formatted(directory, e.getMessage()),
                    "make sure that it is a directory and that this user can read it",
                    e);
        }
    }

    /** Returns whether the directory was formatted for the configured voters. */
    static boolean hasVoters(RaftFormat format, QuorumConfig quorum) {
        return format.voters().stream()
                .map(VoterId::nodeId)
                .collect(Collectors.toSet())
                .equals(quorum.voters().stream().map(VoterAddress::nodeId).collect(Collectors.toSet()));
    }

    public static RaftIdentity raftIdentity(DirectoryIdentity identity) {
        return new RaftIdentity(identity.clusterId(), identity.nodeId(), identity.directoryId());
    }
}
