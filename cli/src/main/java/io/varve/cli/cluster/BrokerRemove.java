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
        footer = "With TLS between nodes, revoke the node's certificate afterwards: varve cert revoke SERIAL.",
        description = {
            "Take a node out for good: move what it holds to the others, and forget it when it was stopped.",
            "May be run again after it was interrupted, and goes on.",
        })
final class BrokerRemove implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private ThrottleOption throttle = new ThrottleOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "ID", description = "The node.")
    private int id;

    @Option(names = "--undo", description = "Keep it after all: it gets replicas again.")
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
                console.println("node " + id + " stays; varve reassign plan shows what to move back to it");
                return ExitStatus.OK.code();
            }
            Optional<NodeListing> before = nodes.node(id);
            if (before.filter(NodeListing::getVoter).isPresent()) {
                throw new CommandFailure(
                        ExitStatus.CONFLICT,
                        "INVALID_REQUEST",
                        "node " + id + " has a vote in the metadata quorum",
                        RemovalAdvice.forVoter(id, nodes.nodes()));
            }
            plan(client); // nothing is done if not everything can leave
            int held = before.map(NodeListing::getReplicas).orElse(0);
            if (!confirmation.given(
                    console, "This moves " + held + " partitions off node " + id + " and then forgets it.")) {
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
                    "node " + id + " to be stopped: it holds nothing any more",
                    id,
                    node -> node.isEmpty() || node.get().getStatus() == NodeStatus.NODE_STATUS_FENCED,
                    "stop it, then run again: varve broker remove " + id);
            if (nodes.node(id).isPresent()) {
                connection.ask(
                        console,
                        () -> AdminMessages.of(client)
                                .placementMessages()
                                .removeNode(id)
                                .join());
            }
            console.println("node " + id + " is gone");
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
                    plan.getProblemsCount() + " partitions cannot leave node " + id + ": "
                            + plan.getProblems(0).getMessage(),
                    "add a node first, or lower their replicas: varve reassign apply --replicas N");
        }
        return plan;
    }
}
