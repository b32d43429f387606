// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ClientCommand;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.NodeDuty;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        description = {
            "Move partition leadership off a node.",
            "Use this before maintenance. The node keeps its replicas as a follower, and can be a"
                    + " leader again after its next start."
        },
        footer = {"  varve broker drain 3", "  varve broker drain 3 --undo"})
final class BrokerDrain extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "The node id.")
    private int id;

    @Option(names = "--undo", description = "Allow the node to be a leader again without a restart.")
    private boolean undo;

    @Override
    protected int run() {
        NodeWatch nodes = new NodeWatch(connect());
        nodes.setDuty(id, undo ? NodeDuty.NODE_DUTY_ALL : NodeDuty.NODE_DUTY_FOLLOW);
        if (undo) {
            println("node " + id + " may lead again; it regains its preferred partitions within two minutes");
            return ExitStatus.OK.code();
        }
        int left = nodes.awaitFewestLeaders(id);
        println(
                left == 0
                        ? "node " + id + " no longer leads any partition"
                        : "node " + id + " still leads " + left
                                + " partitions that have no other in-sync replica: varve partition list --leader "
                                + id);
        return ExitStatus.OK.code();
    }
}
