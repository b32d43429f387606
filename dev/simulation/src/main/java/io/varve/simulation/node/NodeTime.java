// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.node.clock.ClockFiles;
import io.varve.node.clock.ClockLoop;
import io.varve.node.clock.ClockReading;
import io.varve.node.clock.ClusterClock;
import io.varve.node.clock.ClusterTime.Sample;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the real {@link ClockLoop} of a simulated process, and stores the time as often as a node does (K2 to K6). */
final class NodeTime implements ClockLoop.Host {
    static final String HELLO = "clock";
    private static final long MILLI = 1_000_000L;
    private static final long CALL_NANOS = 1_000 * MILLI;
    private static final long FIRST_RANGE_NANOS = 5_000 * MILLI;
    private static final long STORE_CHECK_NANOS = 500 * MILLI;
    private static final long FIRST_STORE_NANOS = 3_000 * MILLI;
    private static final long STORE_NANOS = 30_000 * MILLI;

    private final NodeProcess process;
    private final Network network;
    private final ClockFiles files;
    private final Supplier<Set<Integer>> voters;
    private final ClusterClock clock;
    private final Map<Integer, Channel> channels = new HashMap<>();
    private final CompletableFuture<Void> mayServe = new CompletableFuture<>();
    private boolean isStarted;
    private long storeNanos;

    NodeTime(NodeProcess process, Network network, FileStore disk, Supplier<Set<Integer>> voters) {
        this.process = process;
        this.network = network;
        this.files = new ClockFiles(disk, SimHost.DATA);
        this.voters = voters;
        this.clock = new ClusterClock(process.clock());
    }

    ClusterClock clock() {
        return clock;
    }

    /** Makes the cluster time that of the process. As on a node, nothing ages from the start until the first range (K4). */
    void install() {
        process.useTime(clock);
    }

    /** Runs the action after the first range or 5 s (K4). */
    void start(Loop.Factory loops, Runnable serve) {
        Loop loop = loops.open("clock", () -> {}, failure -> RunningNode.TASKS.broke("clock", failure));
        try {
            ClockLoop.start(process.node(), loop, clock, files.load(), this, RunningNode.TASKS);
        } catch (IOException e) {
            return; // The process has died while it read the files.
        }
        isStarted = true;
        loop.schedule(FIRST_RANGE_NANOS, () -> mayServe.complete(null));
        var unused = mayServe.thenRun(() -> loop.post(() -> {
            storeNanos = clock.nanoTime() + FIRST_STORE_NANOS;
            storeIfDue(loop);
            serve.run();
        }));
    }

    private void storeIfDue(Loop loop) {
        loop.schedule(STORE_CHECK_NANOS, () -> storeIfDue(loop));
        if (clock.nanoTime() >= storeNanos) {
            store();
        }
    }

    void store() {
        storeNanos = clock.nanoTime() + STORE_NANOS;
        try {
            if (clock.reading().isSettled()) {
                files.store(clock.reading());
            }
        } catch (IOException e) {
            // A node also waits for the next attempt.
        }
    }

    @Override
    public Set<Integer> voters() {
        return voters.get();
    }

    @Override
    public void ticked(ClockReading reading, long stepMillis) {
        if (reading.isSettled()) {
            mayServe.complete(null);
        }
        if (Math.abs(stepMillis) * MILLI > FIRST_STORE_NANOS) {
            storeNanos = clock.nanoTime();
        }
    }

    @Override
    public CompletableFuture<Sample> sample(int voter) {
        return channels.computeIfAbsent(voter, Channel::new).ask();
    }

    /** A connection to a voter, which is given up when a request times out. */
    private final class Channel implements StreamHandler {
        private final NetStream stream;
        private final Queue<CompletableFuture<Sample>> responses = new ArrayDeque<>();

        Channel(int voter) {
            stream = network.dial(process.node(), voter, StreamKind.PROGRESS, HELLO, this);
        }

        CompletableFuture<Sample> ask() {
            CompletableFuture<Sample> response = new CompletableFuture<>();
            responses.add(response);
            stream.send(HELLO);
            NodeProcess.Task timeout = process.after(CALL_NANOS, "clock sample times out", null, () -> {
                stream.close();
                onClosed(Closed.TIMED_OUT);
            });
            return response.whenComplete((sample, failure) -> timeout.cancel());
        }

        @Override
        public void onMessage(Object payload) {
            responses.remove().complete((Sample) payload);
        }

        @Override
        public void onClosed(Closed why) {
            channels.remove(stream.peer(), this);
            responses.forEach(response -> response.cancel(false));
        }
    }

    /** Returns null, which refuses the connection, until the clock runs. */
    @Nullable
    StreamHandler accept(NetStream stream) {
        return !isStarted
                ? null
                : new StreamHandler() {
                    @Override
                    public void onMessage(Object payload) {
                        stream.send(clock.sample());
                    }

                    @Override
                    public void onClosed(Closed why) {}
                };
    }
}
