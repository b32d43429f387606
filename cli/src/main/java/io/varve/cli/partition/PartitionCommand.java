// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "partition",
        aliases = "partitions",
        description = "Inspect partitions, move replicas and leaders, and recover offline partitions.",
        subcommands = {
            PartitionList.class,
            PartitionShow.class,
            TransferLeader.class,
            ElectPreferred.class,
            PartitionMove.class,
            PartitionRecover.class,
            PartitionAcceptLoss.class
        })
public final class PartitionCommand extends ParentCommand {}
