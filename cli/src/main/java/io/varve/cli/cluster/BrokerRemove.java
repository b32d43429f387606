// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.reassign.Moves;
import io.varve.cli.reassign.ThrottleOption;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        description = {
            "Decommission a node.",
            "The command moves the node's replicas to other nodes, waits for you to stop the node,"
                    + " and then unregisters it. If the command is interrupted, run it again to continue.",
            "A voter must leave the metadata quorum first; see varve quorum replace. With TLS"
                    + " between nodes, revoke the node's certificate afterwards with varve cert revoke SERIAL.",
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve broker remove 4 --throttle 50MB/s", "  varve broker remove 4 --undo"})
final class BrokerRemove implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private ThrottleOption throttle = new ThrottleOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "ID", description = "The node id.")
    private int id;

    @Option(names = "--undo", description = "Cancel the decommission, so that the node can be assigned replicas again.")
    private boolean undo;

    BrokerRemove(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        try (VarveClient client = connection.client(console)) {
            NodeWatch nodes = new NodeWatch(console, connection, client);
            if (undo) {
                nodes.setDuty(id, NodeDuty.NODE_DUTY_ALL);
                console.println("node " + id
                        + " stays in the cluster; varve reassign plan shows which replicas to move back to it");
                return ExitStatus.OK.code();
            }
            Optional<NodeListing> before = nodes.node(id);
            if (before.filter(NodeListing::getVoter).isPresent()) {
                throw new CommandFailure(
                        ExitStatus.CONFLICT,
                        "INVALID_REQUEST",
                        "node " + id + " is a voter in the metadata quorum",
                        RemovalAdvice.forVoter(id, nodes.nodes()));
            }
            plan(client); // nothing is done if not everything can leave
            int held = before.map(NodeListing::getReplicas).orElse(0);
            if (!confirmation.given(
                    console,
                    "This moves " + held + " partitions off node " + id
                            + " and then removes the node from the cluster.")) {
                console.println("nothing was done");
                return ExitStatus.OK.code();
            }
            Optional<String> revocation = revocation(client);
            nodes.setDuty(id, NodeDuty.NODE_DUTY_LEAVE);
            int moved = empty(client, nodes);
            if (moved != ExitStatus.OK.code()) {
                return moved;
            }
            nodes.await(
                    "node " + id + " to be stopped (it no longer hosts any replica)",
                    id,
                    node -> node.isEmpty() || node.get().getStatus() == NodeStatus.NODE_STATUS_FENCED,
                    "stop the node, then run the command again: varve broker remove " + id);
            if (nodes.node(id).isPresent()) {
                connection.ask(
                        console,
                        () -> AdminMessages.of(client)
                                .placementMessages()
                                .removeNode(id)
                                .join());
            }
            console.println("node " + id + " was removed from the cluster");
            revocation.ifPresent(advice -> console.err().println("note: " + advice));
            return ExitStatus.OK.code();
        }
    }

    /** Again as long as topics that are made meanwhile, or moves to it that were under way, leave something there. */
    private int empty(VarveClient client, NodeWatch nodes) {
        Moves moves = new Moves(console, connection, client);
        while (nodes.node(id).map(NodeListing::getReplicas).orElse(0) > 0) {
            List<PartitionReassignment> wanted = Moves.of(plan(client));
            ItemFailures failures = new ItemFailures();
            moves.begin(wanted, throttle.bytesPerSecond(), failures);
            int code = failures.finish(false, console);
            if (code != ExitStatus.OK.code()) {
                return code;
            }
            moves.awaitEndFor(id);
        }
        return ExitStatus.OK.code();
    }

    /** Asked while the node may still run, because only it knows its certificate. */
    private Optional<String> revocation(VarveClient client) {
        try {
            return RemovalAdvice.forCertificate(
                    id,
                    connection
                            .ask(
                                    console,
                                    () -> AdminMessages.of(client)
                                            .securityMessages()
                                            .certificates()
                                            .join())
                            .getNodesList());
        } catch (CompletionException | VarveException e) {
            return Optional.of("with TLS between nodes, " + RemovalAdvice.forUnknownCertificate(id));
        }
    }

    /** What has to move for the node to hold nothing. Fails if some of it cannot. */
    private PlanReassignmentsResponse plan(VarveClient client) {
        PlanReassignmentsResponse plan = connection.ask(
                console,
                () -> AdminMessages.of(client)
                        .placementMessages()
                        .plan(PlanReassignmentsRequest.newBuilder()
                                .addLeavingNodes(id)
                                .setOnlyLeaving(true)
                                .build())
                        .join());
        if (plan.getProblemsCount() > 0) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "INVALID_REPLICATION_FACTOR",
                    plan.getProblemsCount() + " partitions cannot be moved off node " + id + ": "
                            + plan.getProblems(0).getMessage(),
                    "add a node first, or lower their replication factor: varve reassign apply --replicas N");
        }
        return plan;
    }
}
