// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "quorum",
        aliases = "quorums",
        description = "Inspect the metadata quorum and change its voters.",
        subcommands = {QuorumStatus.class, QuorumAdd.class, QuorumRemove.class, QuorumReplace.class})
public final class QuorumCommand extends ParentCommand {}
