// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Units;
import io.varve.cli.WaitIndicator;
import io.varve.cli.local.LocalNodes;
import io.varve.cli.local.LocalRestart;
import io.varve.client.VarveException;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.NodeListing;
import io.varve.proto.v1.NodeStatus;
import io.varve.proto.v1.PartitionListing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "restart",
        description = {
            "Perform a rolling restart of all nodes.",
            "The command restarts one node at a time, the active controller last, and waits up to 10"
                    + " minutes for the cluster to be healthy before and after each restart. Clients keep running."
        },
        footer = {
            "  # Restart the nodes of varve local.",
            "  varve cluster restart",
            "  varve cluster restart --with 'docker compose restart varve-{}'",
            "  varve cluster restart --with 'ssh log-{} sudo systemctl restart varve'",
            "  varve cluster restart --with 'kubectl delete pod varve-{}'"
        })
final class ClusterRestart extends ClientCommand {
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final Duration REPORT_AFTER = Duration.ofSeconds(20);
    private static final long POLL_NANOS = 500_000_000;

    @Option(
            names = "--with",
            paramLabel = "COMMAND",
            description = "A shell command that restarts one node and exits once the restart has begun. {} is"
                    + " replaced with the node id (default: restart the nodes of varve local).")
    private @Nullable String command;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = LocalNodes.DEFAULT,
            description = "The directory of the local cluster, used without --with (default: ${DEFAULT-VALUE}).")
    private Path directory = LocalNodes.DEFAULT_DIRECTORY;

    @Override
    protected int run() throws IOException, InterruptedException {
        needs.cluster("alter");
        NodeWatch nodes = new NodeWatch(connect());
        int controller = nodes.health().getControllerId();
        // The controller is last, so that it does not hand over to a node that must still restart.
        List<NodeListing> order = nodes.nodes().stream()
                .sorted(Comparator.comparing((NodeListing node) -> node.getId() == controller)
                        .thenComparing(NodeListing::getId))
                .toList();
        for (NodeListing node : order) {
            int id = node.getId();
            try (var drain = new RestartDrain(
                    id,
                    nodes::health,
                    duty -> nodes.setDuty(id, duty),
                    console().err()::println)) {
                var health = new RestartHealth(awaitHealth(nodes, Optional.empty()));
                health.dependentOnLeavingNode(id, nodes::partitions).ifPresent(partition -> {
                    throw belowMinimum(id, partition);
                });
                if (health.needsDrain(id, nodes::partitions)) {
                    // P54: the slow replicas may need longer to catch up than a stopping node can wait.
                    println("draining node " + id + ", so that slow nodes rejoin the ISRs that need them");
                    drain.begin();
                    nodes.awaitFewestLeaders(id);
                    awaitHealth(nodes, Optional.empty());
                }
                restartAndAwait(nodes, node);
            }
        }
        return ExitStatus.OK.code();
    }

    private static CommandFailure belowMinimum(int id, PartitionListing partition) {
        return new CommandFailure(
                ExitStatus.UNAVAILABLE,
                "NOT_ENOUGH_REPLICAS",
                "without node %d, which is being decommissioned, partition %s:%d would have %d of the %d in-sync replicas that it needs"
                        .formatted(
                                id,
                                partition.getTopic(),
                                partition.getPartition(),
                                partition.getIsrCount() - 1,
                                partition.getMinInsyncReplicas()),
                "run the rolling restart again when the decommission has finished or the slow node has recovered");
    }

    private void restartAndAwait(NodeWatch nodes, NodeListing node) throws IOException, InterruptedException {
        long beganNanos = System.nanoTime();
        restart(node.getId());
        String state = awaitHealth(nodes, Optional.of(node)).getHealthy()
                ? "healthy"
                : "healthy, except for problems that do not block a restart,";
        println("node " + node.getId() + " was restarted, and the cluster is " + state + " after "
                + Units.seconds((System.nanoTime() - beganNanos) / 1e9));
    }

    private void restart(int id) throws IOException, InterruptedException {
        if (command == null) {
            new LocalRestart(console(), directory).restart(id);
            return;
        }
        String line = command.replace("{}", String.valueOf(id));
        Process process = new ProcessBuilder("sh", "-c", line)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        int code = process.waitFor();
        if (code != 0) {
            throw new CommandFailure(
                    ExitStatus.FAILURE,
                    "COMMAND_FAILED",
                    "'" + line + "' exited with code " + code + "; the nodes after node " + id + " were not restarted",
                    "fix the --with command and run the rolling restart again, which begins at the first"
                            + " node; the other nodes keep running");
        }
    }

    /** @param restarted a node's listing from before its restart; the node must have registered again since */
    private DescribeClusterResponse awaitHealth(NodeWatch nodes, Optional<NodeListing> restarted) {
        String what = restarted
                .map(node -> "node " + node.getId() + " to rejoin and the cluster to be healthy")
                .orElse("the cluster to be healthy");
        String problem = "";
        String reported = "";
        try (WaitIndicator wait = WaitIndicator.of(console(), what, LIMIT)) {
            while (true) {
                try {
                    DescribeClusterResponse health = nodes.health();
                    problem = new RestartHealth(health).obstacle().orElse("");
                    if (problem.isEmpty()
                            && restarted.filter(node -> !isBack(nodes, node)).isEmpty()) {
                        return health;
                    }
                } catch (CompletionException e) {
                    if (!(e.getCause() instanceof VarveException)) {
                        throw e;
                    }
                    problem = String.valueOf(e.getCause().getMessage()); // The queried node may be restarting.
                }
                // Do not report problems that resolve themselves within seconds.
                if (!problem.isEmpty()
                        && !problem.equals(reported)
                        && wait.elapsed().compareTo(REPORT_AFTER) > 0) {
                    wait.clear();
                    printlnToErr(problem);
                    reported = problem;
                }
                if (wait.elapsed().compareTo(wait.limit()) > 0) {
                    throw CommandFailure.timedOut(
                            "waited " + Units.span(wait.limit().toMillis()) + " for " + what
                                    + (problem.isEmpty() ? "" : "; " + problem),
                            "find the cause with varve why, then run the rolling restart again, which begins at the"
                                    + " first node; no further node was restarted");
                }
                wait.tick();
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    private static boolean isBack(NodeWatch nodes, NodeListing before) {
        return nodes.node(before.getId())
                .filter(now -> now.getBrokerEpoch() > before.getBrokerEpoch()
                        && now.getStatus() == NodeStatus.NODE_STATUS_ALIVE)
                .isPresent();
    }
}
