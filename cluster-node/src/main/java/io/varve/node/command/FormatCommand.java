// SPDX-License-Identifier: Apache-2.0
package io.varve.node.command;

import io.varve.node.bootstrap.StartFailure;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.NodeConfig;
import io.varve.proto.Uuids;
import io.varve.storage.DirectoryIdentity;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve node format}: gives an empty directory its identity. */
@Command(
        name = "format",
        description = "Initialize the node's empty storage directory with a cluster id, the node id and the initial"
                + " voters. Run it once, before the node's first start.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  # Format a single-node cluster.",
            "  varve node format --config node.yaml",
            "  # Format each node of a larger cluster with the same cluster id.",
            "  varve node format --config node.yaml --cluster-id q1Sh-9_ISia_zwGINzRvyQ"
        },
        mixinStandardHelpOptions = true)
public final class FormatCommand implements Callable<Integer> {

    @Mixin
    @SuppressWarnings("NullAway.Init") // set by picocli
    private ConfigFileOption config;

    @Option(
            names = "--cluster-id",
            paramLabel = "ID",
            description = "The id of the cluster: 22 characters of URL-safe base64, the same on all nodes. Defaults to"
                    + " the cluster.id setting. If both are absent, a node that is its cluster's only voter"
                    + " generates a new id.")
    private @Nullable String clusterId;

    @Option(
            names = "--standalone",
            description = "Require that quorum.voters names a single voter. By default, this node is the only voter.")
    private boolean standalone;

    @Option(
            names = "--initial-voters",
            paramLabel = "ID@HOST:PORT:DIRID,...|derived|none",
            description = "The initial voters of a new cluster. derived (the default) uses the nodes in quorum.voters,"
                    + " with directory ids that are computed from the cluster id. none formats this node as a"
                    + " non-voter. A list names 1, 3 or 5 voters with their directory ids.")
    private @Nullable String initialVoters;

    @Option(
            names = "--ignore-formatted",
            description = "Succeed and keep the existing data if the directory is already formatted for this node.")
    private boolean ignoreFormatted;

    @CommandLine.Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandLine.Model.CommandSpec spec;

    @Override
    public Integer call() throws StartFailure {
        NodeConfig node = config.load().config();
        InitialVoterSpec formation = InitialVoter.formation(initialVoters, standalone, node.quorum());
        String cluster = clusterId == null ? node.cluster().clusterId() : clusterId;
        boolean wasFormatted = NodeFormat.isFormatted(node);
        DirectoryIdentity identity = NodeFormat.format(
                node,
                cluster.isEmpty() ? Optional.empty() : Optional.of(clusterId(cluster)),
                formation,
                ignoreFormatted);
        var out = spec.commandLine().getOut();
        out.printf(
                "%s %s: cluster %s, node %d, directory %s, %s%n",
                wasFormatted ? "keeping the existing data in" : "formatted",
                node.storage().directory(),
                Uuids.toText(identity.clusterId()),
                identity.nodeId(),
                Uuids.toText(identity.directoryId()),
                NodeFormat.votes(node) ? "a voter" : "without a vote");
        out.flush();
        return 0;
    }

    private static UUID clusterId(String id) throws StartFailure {
        try {
            return Uuids.fromText(id);
        } catch (IllegalArgumentException e) {
            throw new StartFailure(
                    Reason.USAGE,
                    "--cluster-id: " + e.getMessage(),
                    "omit --cluster-id to generate an id for a new single-voter cluster");
        }
    }
}
