// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.ClientCommand;
import io.varve.cli.ExitStatus;
import io.varve.cli.PartitionName;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "pin",
        description = {
            "Pin partitions to their replicas, so that healing never moves them.",
            "Healing does not replace a pinned replica even if its node is dead. Your own reassignments still move it."
        },
        footer = {"  varve reassign pin orders", "  varve reassign pin orders:0 orders:1"})
final class ReassignPin extends ClientCommand {
    @Parameters(
            paramLabel = "TOPIC[:PARTITION]",
            arity = "1..*",
            description = "The partitions. A topic name selects all of its partitions.")
    private List<PartitionName> names = List.of();

    @Override
    protected int run() {
        println(Pins.set(connect(), Pins.of(names), true));
        return ExitStatus.OK.code();
    }
}
