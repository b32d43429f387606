// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.proto.v1.NodeDuty;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        description = {
            "Move partition leadership off a node.",
            "Use this before maintenance. The node keeps its replicas as a follower, and can be a"
                    + " leader again after its next start."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve broker drain 3", "  varve broker drain 3 --undo"})
final class BrokerDrain implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Parameters(paramLabel = "ID", description = "The node id.")
    private int id;

    @Option(names = "--undo", description = "Allow the node to be a leader again without a restart.")
    private boolean undo;

    BrokerDrain(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            NodeWatch nodes = new NodeWatch(console, connection, client);
            nodes.setDuty(id, undo ? NodeDuty.NODE_DUTY_ALL : NodeDuty.NODE_DUTY_FOLLOW);
            if (undo) {
                console.println(
                        "node " + id + " may lead again; it regains its preferred partitions within two minutes");
                return ExitStatus.OK.code();
            }
            int left = nodes.awaitFewestLeaders(id);
            console.println(
                    left == 0
                            ? "node " + id + " no longer leads any partition"
                            : "node " + id + " still leads " + left
                                    + " partitions that have no other in-sync replica: varve partition list --leader "
                                    + id);
            return ExitStatus.OK.code();
        }
    }
}
