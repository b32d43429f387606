// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster in a temporary directory. Any thread may call {@link #close} at any time, to kill the processes and delete the directory. The other
 * methods are confined to one thread.
 */
public final class TemporaryCluster implements AutoCloseable {
    private static final long TICK_NANOS = 10_000_000;
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(60);
    // All derived ports, of which Kafka's is the highest, stay below the ephemeral port range.
    private static final int FIRST_PORT = 25_000;
    private static final int LAST_PORT = 30_000;
    private static final int PORT_TRIES = 200;

    private final Console console;
    private volatile boolean keep;
    private final NodeLauncher launcher;
    private final LocalDirectory local;
    private LocalState state;
    // The node that was restarted last, so that an early exit can be reported.
    private List<NodeLauncher.Started> restarted = List.of();

    private TemporaryCluster(Console console, boolean keep, NodeLauncher launcher, Path root, LocalState state) {
        this.console = console;
        this.keep = keep;
        this.launcher = launcher;
        this.local = new LocalDirectory(root);
        this.state = state;
    }

    /** Creates the directory and chooses free ports, but starts no node. */
    public static TemporaryCluster create(Console console, String name, int nodes, boolean keep) throws IOException {
        NodeLauncher launcher = NodeLauncher.ofThisCommand();
        LocalState state = freePorts(nodes);
        return new TemporaryCluster(console, keep, launcher, Files.createTempDirectory(name), state);
    }

    private static LocalState freePorts(int nodes) {
        SplittableRandom random = new SplittableRandom();
        for (int i = 0; i < PORT_TRIES; i++) {
            LocalState state = LocalState.of(LocalState.newClusterId(), nodes, random.nextInt(FIRST_PORT, LAST_PORT));
            if (state.nodes().stream()
                    .flatMap(node -> node.addresses().ports().values().stream())
                    .allMatch(PortOwner::isFree)) {
                return state;
            }
        }
        throw CommandFailure.addressInUse(
                "found no free ports between " + FIRST_PORT + " and " + LAST_PORT + " for " + nodes + " nodes", "");
    }

    public Path root() {
        return local.root();
    }

    /** Keeps the directory when the cluster is closed. */
    public void keep() {
        keep = true;
    }

    public boolean isKept() {
        return keep;
    }

    /** Returns the client addresses of all nodes. */
    public String bootstrap() {
        return state.bootstrap();
    }

    /** Returns the client addresses of all nodes except this one. */
    public String bootstrapWithout(int id) {
        return state.nodes().stream()
                .filter(node -> node.id() != id)
                .map(node -> node.addresses().bootstrap())
                .collect(Collectors.joining(","));
    }

    public List<Integer> nodeIds() {
        return state.nodes().stream().map(LocalNode::id).toList();
    }

    /**
     * Formats and starts all nodes, and returns the seconds from their launch until all were ready.
     *
     * @param settings additional lines for each node.yaml
     */
    public double start(Duration timeout, String settings) throws IOException {
        for (LocalNode node : state.nodes()) {
            local.create(node.id());
            Files.writeString(
                    local.config(node.id()),
                    NodeFile.text(node, local.data(node.id()), state.voters(), false, Set.of(OptionalListener.KAFKA))
                            + settings);
        }
        ClusterStart start = new ClusterStart(state, local, launcher, console);
        state = start.run(timeout);
        return start.secondsSinceLaunch();
    }

    /** Sends SIGKILL to a node, and waits until it has exited. */
    public void kill(int id) {
        LocalNode node = node(id);
        ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroyForcibly);
        await(() -> !node.isAlive(), KILL_TIMEOUT, "node " + id + " is still running after kill -9");
    }

    /** Starts a killed node without waiting for it. */
    public void restart(int id) {
        LocalNode node = node(id);
        NodeLauncher.Started started = launcher.run(node, local);
        restarted = List.of(started);
        state = state.with(started.node());
        local.save(state);
    }

    /** Returns whether the node is ready. Fails if the restarted node has exited. */
    public boolean isReady(int id) {
        for (NodeLauncher.Started started : restarted) {
            if (!started.process().isAlive()) {
                throw started.failure();
            }
        }
        return NodeState.of(node(id), new LocalSecurity(local)) == NodeState.READY;
    }

    /** Sends SIGTERM to all nodes, and waits until they have exited. */
    public void stop(Duration timeout) {
        for (LocalNode node : state.nodes()) {
            if (node.isAlive()) {
                ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroy);
            }
        }
        await(
                () -> state.nodes().stream().noneMatch(LocalNode::isAlive),
                timeout,
                "the nodes did not stop within " + Units.seconds(timeout.toMillis() / 1e3));
        state = state.stopped();
        local.save(state);
    }

    /**
     * Starts {@code varve debug dump-records} for a topic's partitions on a stopped node.
     *
     * @param topicId the topic id, which is the prefix of the partitions' directory names
     */
    public Process dumpRecords(int id, String topicId) throws IOException {
        try (Stream<Path> logs = Files.list(local.data(id).resolve("logs"))) {
            List<Path> partitions = logs.filter(
                            log -> log.getFileName().toString().startsWith(topicId + "-"))
                    .sorted()
                    .toList();
            List<String> command = new ArrayList<>(List.of("debug", "dump-records"));
            partitions.forEach(partition -> command.add(partition.toString()));
            return launcher.print(command, local.log(id));
        }
    }

    /** Starts a {@code varve consume} process as a member of the group. */
    public Process consume(String topic, String group) throws IOException {
        return launcher.print(
                List.of("consume", topic, "-g", group, "-F", "-o", "jsonl", "-b", bootstrap(), "--timeout", "3m"),
                consumerLog());
    }

    /** Returns the file that receives the standard error of {@link #consume}. */
    public Path consumerLog() {
        return local.root().resolve("consumers.log");
    }

    /** Kills every process of the cluster and deletes the directory, unless it is kept. May be called again. */
    @Override
    public void close() {
        launcher.killAll(KILL_TIMEOUT);
        if (!keep) {
            local.discard();
        }
    }

    private LocalNode node(int id) {
        return state.nodes().get(id - 1);
    }

    private void await(BooleanSupplier condition, Duration limit, String late) {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw CommandFailure.timedOut(late, "see the cluster's files in " + local.root());
            }
            LockSupport.parkNanos(TICK_NANOS);
        }
    }
}
