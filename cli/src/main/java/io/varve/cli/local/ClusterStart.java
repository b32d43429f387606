// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Units;
import io.varve.cli.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/** Starts the stopped nodes of a local cluster in parallel. Confined to one thread. */
final class ClusterStart {
    private final LocalDirectory local;
    private final LocalSecurity security;
    private final NodeLauncher launcher;
    private final Console console;
    private final StartupProgress progress;
    private LocalState state;
    private long launchedNanos;

    /** @param state the current or intended state of the directory, to which the caller must have exclusive access */
    ClusterStart(LocalState state, LocalDirectory local, NodeLauncher launcher, Console console) {
        this.state = state;
        this.local = local;
        this.security = new LocalSecurity(local);
        this.launcher = launcher;
        this.console = console;
        this.progress = new StartupProgress(console);
    }

    /** Starts the stopped nodes, and waits until all nodes are ready. If one fails, the others keep running. */
    LocalState run(Duration timeout) throws IOException {
        return run(state.dead(), state.nodes(), timeout);
    }

    /** Starts one node, and waits until it is ready. */
    LocalState run(LocalNode dead, Duration timeout) throws IOException {
        return run(List.of(dead), List.of(dead), timeout);
    }

    private LocalState run(List<LocalNode> dead, List<LocalNode> awaited, Duration timeout) throws IOException {
        for (LocalNode node : dead) {
            local.create(node.id());
            Path config = local.config(node.id());
            if (!Files.exists(config)) {
                WholeFile.write(
                        config,
                        NodeFile.text(node, local.data(node.id()), state.voters(), createsTopics(), listeners())
                                + NodeFile.consoleSettings(
                                        local.config(state.nodes().get(0).id()))
                                + NodeFile.mirrorSettings(local.root())
                                + security.settings());
            }
            state = state.with(node.stopped());
            for (OptionalListener listener : NodeFile.listeners(config)) {
                noteIfTaken(node, listener);
            }
        }
        state = state.in(local.root());
        // Save the state before formatting, so that a cluster that fails to start can be wiped.
        local.save(state);
        try {
            format(dead);
            if (security.isOn()) {
                for (LocalNode node : dead) {
                    security.certify(node.id());
                }
            }
            List<NodeLauncher.Started> started = launch(dead);
            Set<Integer> ids = awaited.stream().map(LocalNode::id).collect(Collectors.toSet());
            await(started, ids, timeout);

        } finally {
            progress.clear();
        }
        return state;
    }

    /** A new cluster creates topics on demand. A node that joins later behaves as the first node does, so that all nodes agree. */
    private boolean createsTopics() throws IOException {
        Path first = local.config(state.nodes().get(0).id());
        return !Files.exists(first) || NodeFile.createsTopics(first);
    }

    /** Returns the optional listeners for a new node: those of the first node, or all in a new cluster. */
    private Set<OptionalListener> listeners() throws IOException {
        Path first = local.config(state.nodes().get(0).id());
        return Files.exists(first) ? NodeFile.listeners(first) : Set.of(OptionalListener.values());
    }

    /** Prints a note if an optional listener's port is in use. The node starts without that listener. */
    private void noteIfTaken(LocalNode node, OptionalListener listener) {
        OptionalInt port = node.addresses().port(listener);
        if (port.isPresent() && !PortOwner.isFree(port.getAsInt())) {
            console.note("node " + node.id() + " runs without its " + listener.title + " listener: port "
                    + port.getAsInt()
                    + " is in use by "
                    + PortOwner.of(port.getAsInt()).map(PortOwner::name).orElse("another process"));
        }
    }

    /** Returns the time since the nodes were launched, which excludes formatting. */
    double secondsSinceLaunch() {
        return (System.nanoTime() - launchedNanos) / 1e9;
    }

    private void format(List<LocalNode> dead) {
        List<NodeLauncher.Formatting> all = new ArrayList<>();
        for (LocalNode node : dead) {
            if (!local.isFormatted(node.id())) {
                progress.show(node.id(), "formatting");
                String clusterId = Objects.requireNonNull(state.clusterId(), "an old directory is formatted");
                all.add(launcher.format(node, local.config(node.id()), clusterId, local.log(node.id())));
            }
        }
        all.forEach(NodeLauncher.Formatting::await);
    }

    private List<NodeLauncher.Started> launch(List<LocalNode> dead) {
        List<NodeLauncher.Started> all = new ArrayList<>();
        launchedNanos = System.nanoTime();
        for (LocalNode node : dead) {
            progress.show(node.id(), "starting");
            NodeLauncher.Started started = launcher.run(node, local);
            all.add(started);
            state = state.with(started.node());
            local.save(state); // Save each pid at once, so that an interruption leaves no untracked node.
        }
        return all;
    }

    private void await(List<NodeLauncher.Started> started, Set<Integer> ids, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<LocalNode> waited = new ArrayList<>(state.nodes());
        waited.removeIf(node -> !ids.contains(node.id()));
        while (!waited.isEmpty()) {
            for (LocalNode node : List.copyOf(waited)) {
                if (NodeState.of(node, security) == NodeState.READY) {
                    waited.remove(node);
                    ready(node, started);
                }
            }
            for (NodeLauncher.Started one : started) {
                if (!one.process().isAlive()) {
                    progress.clear();
                    throw one.failure();
                }
            }
            if (!waited.isEmpty() && System.nanoTime() - deadline > 0) {
                LocalNode late = waited.get(0);
                progress.clear();
                throw CommandFailure.timedOut(
                        "node " + late.id() + " (process " + late.pid() + ") is running, but was not ready within "
                                + Units.span(timeout.toMillis()) + NodeState.problems(late, security),
                        "the node is still starting, so run varve local up again to keep waiting, and raise VARVE_TIMEOUT to wait longer; its"
                                + " log is " + local.log(late.id()));
            }
            progress.tick();
        }
    }

    private void ready(LocalNode node, List<NodeLauncher.Started> started) {
        progress.finish(node.id());
        String where = "up at " + node.addresses().bootstrap();
        console.println(
                started.stream().anyMatch(one -> one.node().equals(node))
                        ? "node %d is %s after %s, data in %s"
                                .formatted(
                                        node.id(),
                                        where,
                                        Units.seconds(progress.seconds()),
                                        local.nodeDirectory(node.id()))
                        : "node %d is already %s (process %d)".formatted(node.id(), where, node.pid()));
    }
}
