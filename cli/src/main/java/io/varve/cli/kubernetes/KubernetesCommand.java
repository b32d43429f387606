// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "kubernetes",
        description = "Start and upgrade a cluster on Kubernetes. The Helm chart runs these commands.",
        subcommands = {RolloutCommand.class, CheckScaleCommand.class, DiscoverCommand.class})
public final class KubernetesCommand extends ParentCommand {}
