// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        aliases = "clusters",
        description = "Check, scrub, restart or upgrade the cluster, and acknowledge data loss.",
        subcommands = {
            ClusterStatus.class,
            HealthCommand.class,
            ProtectionCommand.class,
            ClusterScrub.class,
            ClusterRestart.class,
            ClusterUpgrade.class,
            ClusterAcknowledge.class
        })
public final class ClusterCommand extends ParentCommand {}
