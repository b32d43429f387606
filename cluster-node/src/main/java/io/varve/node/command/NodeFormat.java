// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.metadata.ratis.RaftCheck;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.node.bootstrap.Identities;
import io.varve.node.bootstrap.RaftFailures;
import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.bootstrap.StorageFailures;
import io.varve.node.config.NodeConfig;
import io.varve.proto.Uuids;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/** Writes the identity of a node's directories. Running it again completes an interrupted format. */
public final class NodeFormat {

    private static final FileStore FILES = new RealFiles();

    private NodeFormat() {}

    /**
     * Formats the configured directories, and returns their identity.
     *
     * @param clusterId the cluster to join; empty for a new cluster with this node as its only voter
     * @param formation the initial voters
     * @throws StartFailure USAGE if the voters do not match the configuration; ALREADY_FORMATTED, unless {@code ignoreFormatted} is set;
     *     INCONSISTENT_CLUSTER_ID or INCONSISTENT_NODE_ID if the directories belong to another cluster or node
     */
    public static DirectoryIdentity format(
            NodeConfig config, Optional<UUID> clusterId, InitialVoterSpec formation, boolean ignoreFormatted)
            throws StartFailure {
        Path directory = config.storage().directory();
        try {
            Optional<DirectoryIdentity> existing = identify(directory);
            if (existing.isPresent()) {
                DirectoryIdentity identity = existing.get();
                requireSame(directory, identity, config, clusterId);
                formatRaft(config, identity, formation);
                if (!ignoreFormatted) {
                    throw new StartFailure(
                            Reason.ALREADY_FORMATTED,
                            "the directory %s is already formatted for node %d of cluster %s"
                                    .formatted(directory, identity.nodeId(), Uuids.toText(identity.clusterId())),
                            "start the node with varve node run, or set storage.directories to another directory");
                }
                return identity;
            }
            formation.check(config, clusterId);
            DirectoryIdentity identity = new DirectoryIdentity(
                    clusterId.orElseGet(Uuids::random),
                    config.identity().id(),
                    formation.directoryId(config, clusterId).orElseGet(Uuids::random),
                    DirectoryIdentity.FORMAT_VERSION);
            DataDirectory.format(FILES, directory, identity);
            formatRaft(config, identity, formation);
            return identity;
        } catch (LogException e) {
            throw StorageFailures.toStartFailure(directory, e);
        }
    }

    /** Returns whether the node's storage directory already has an identity. */
    public static boolean isFormatted(NodeConfig config) throws StartFailure {
        Path directory = config.storage().directory();
        try {
            return identify(directory).isPresent();
        } catch (LogException e) {
            throw StorageFailures.toStartFailure(directory, e);
        }
    }

    private static Optional<DirectoryIdentity> identify(Path directory) throws LogException {
        try {
            return Optional.of(DataDirectory.identify(FILES, directory));
        } catch (LogException e) {
            if (e.kind() == LogException.Kind.NOT_FORMATTED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static void requireSame(
            Path directory, DirectoryIdentity identity, NodeConfig config, Optional<UUID> clusterId)
            throws StartFailure {
        Identities.requireNode(directory, identity, config.identity().id());
        if (clusterId.isPresent()) {
            Identities.requireCluster(directory, identity, Uuids.toText(clusterId.get()));
        }
        Identities.requireCluster(directory, identity, config.cluster().clusterId());
    }

    /** Returns whether the node's Raft directory is that of a voter. */
    public static boolean votes(NodeConfig config) throws StartFailure {
        return !isRaftFormatDamaged(config)
                && Identities.raftFormat(config).map(RaftFormat::votes).orElse(false);
    }

    /** The service formats before each start, and must not keep the node from starting without a vote. */
    private static boolean isRaftFormatDamaged(NodeConfig config) {
        try {
            Identities.raftFormat(config);
            return false;
        } catch (StartFailure e) {
            return RaftCheck.isDamage(config.storage().raftDirectory(), e);
        }
    }

    /** Formats the Raft directory unless it is already formatted for this node, so that formatting never restores a lost vote. */
    private static void formatRaft(NodeConfig config, DirectoryIdentity identity, InitialVoterSpec formation)
            throws StartFailure {
        if (isRaftFormatDamaged(config)) {
            return;
        }
        Optional<RaftFormat> present = Identities.raftFormat(config);
        if (present.isPresent() && present.get().identity().equals(Identities.raftIdentity(identity))) {
            return;
        }
        Path directory = config.storage().raftDirectory();
        try {
            RaftDirectory.format(
                    directory,
                    Identities.raftIdentity(identity),
                    formation.voters(config, identity.clusterId(), identity.directoryId()));
        } catch (RaftStartException e) {
            throw RaftFailures.toStartFailure(directory, e);
        } catch (IOException e) {
            throw new StartFailure(
                    Reason.DIRECTORY_UNUSABLE,
                    "cannot format the raft directory %s: %s".formatted(directory, e.getMessage()),
                    "make sure that it is a directory and that this user can write to it",
                    e);
        }
    }
}
