// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Ages;
import io.varve.node.clock.ClusterClock;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeClock;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.Scheduler;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.engine.Trace;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Nodes that run only the real cluster clock and its files, in virtual time. All times are milliseconds. */
final class ClockCluster {
    static final long SECOND = 1_000;
    static final long HOUR = 3_600 * SECOND;
    static final long YEAR = 365 * 24 * HOUR;
    private static final long START_MILLIS = 1_800_000_000_000L;
    private static final long MILLI = 1_000_000;

    final List<Node> nodes = new ArrayList<>();
    final Set<Integer> voters = new TreeSet<>();
    private final SimRandom random;
    private final Scheduler scheduler;
    private final Network network;

    /** Starts nodes 1 to {@code count}, of which the first ones vote. */
    ClockCluster(long seed, int count, int voterCount) {
        random = new SimRandom(seed);
        scheduler = new Scheduler(random, new Trace());
        network = new Network(scheduler, random, new WireTransfer(), Network.Latency.LOCAL);
        IntStream.rangeClosed(1, voterCount).forEach(voters::add);
        IntStream.rangeClosed(1, count).forEach(id -> nodes.add(new Node(id)));
        nodes.forEach(Node::start);
    }

    Node node(int id) {
        return nodes.get(id - 1);
    }

    long trueMillis() {
        return START_MILLIS + scheduler.now() / MILLI;
    }

    void run(long millis) {
        scheduler.runUntil(scheduler.now() + millis * MILLI);
    }

    void after(long millis, Runnable action) {
        scheduler.after(millis * MILLI, "clock fault", action);
    }

    /** Cuts all links of a node for a while. */
    void isolate(Node node, long millis) {
        for (Node other : nodes) {
            if (other != node) {
                cut(node, other, millis);
            }
        }
    }

    void cut(Node node, Node other, long millis) {
        network.partition(node.id, other.id);
        after(millis, () -> network.heal(node.id, other.id));
    }

    boolean reaches(Node from, Node to) {
        return from.isRunning() && to.isRunning() && !network.isBlocked(from.id, to.id);
    }

    final class Node {
        final int id;
        private final NodeProcess process;
        private SimFs disk;
        private @Nullable NodeTime time;

        Node(int id) {
            this.id = id;
            this.process =
                    new NodeProcess(id, scheduler, new NodeClock(scheduler, random.nextLong() >>> 2, START_MILLIS));
            this.disk = emptyDisk();
            network.addHost(process);
        }

        private SimFs emptyDisk() {
            SimFs empty = new SimFs(random.nextLong());
            try {
                empty.createDirectories(SimHost.DATA);
                empty.forceDirectory(SimHost.DATA.getParent());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return empty;
        }

        void start() {
            if (!process.alive()) {
                process.start();
                NodeTime started = new NodeTime(process, network, disk.newProcess(), () -> voters);
                started.install();
                time = started;
                network.listen(id, (stream, from, hello) -> started.accept(stream));
                started.start(
                        (name, endOfTurn, onFailure) -> new VirtualLoop(process, random, name, endOfTurn, () -> {}),
                        () -> {});
            }
        }

        void stop() {
            if (process.running()) {
                Objects.requireNonNull(time).store();
            }
            kill();
        }

        void kill() {
            process.end(false);
            disk.losePower();
        }

        void replaceDisk() {
            kill();
            disk = emptyDisk();
        }

        /** The monotonic clock continues, as in a paused virtual machine. */
        void pause(long millis) {
            process.pause(millis * MILLI);
        }

        void jump(long millis) {
            process.clock().jumpWall(millis);
        }

        long errorMillis() {
            return process.clock().wallMillis() - trueMillis();
        }

        boolean isRunning() {
            return process.running();
        }

        ClusterClock clock() {
            return Objects.requireNonNull(time).clock();
        }

        long now() {
            return clock().currentTimeMillis();
        }

        Ages ages() {
            return clock().ages();
        }

        @Override
        public String toString() {
            return "node " + id + " at " + trueMillis() + ", whose clock is off by " + errorMillis() + " ms, with "
                    + clock().reading();
        }
    }
}
