// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.metadata.MetadataListener;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.LocalWaits;
import io.varve.metadata.progress.ProgressReport;
import io.varve.metadata.progress.ProgressSettings;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Wait;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.node.health.LatencySampler;
import io.varve.node.health.TimedPeers;
import io.varve.node.progress.ProgressLoop;
import io.varve.node.registration.BrokerSession;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import io.varve.simulation.engine.Voter;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the real {@link ProgressLoop} of a simulated process on the simulated network, disk and loops (P64). */
final class NodeProgress implements ProgressLoop.Host {
    private static final long TIMEOUT_NANOS = ProgressSettings.DEFAULT.sessionNanos() / 3;
    private static final String NO_REPORT = "no report";

    /** A real node does not probe these loops either. */
    private static final Set<String> UNWATCHED =
            Set.of("progress", "broker-session", "metadata-feed", "metadata-stream");

    final NodeTime time;
    private final NodeProcess process;
    private final Network network;
    private final ControlPlane control;
    private final TimedPeers links;
    private final SimIo io;
    private final List<VirtualLoop> loops;
    private final LatencySampler latencies;
    private final Map<Integer, Channel> channels = new HashMap<>();
    private final Map<VirtualLoop, Long> probedNanos = new HashMap<>();
    private @Nullable ProgressLoop monitor;
    private ProgressView view = ProgressView.HEALTHY;
    private Consumer<Boolean> onCutOff = now -> {};

    /** @param loops all loops of the process, including those that it opens later */
    NodeProgress(
            NodeProcess process,
            Network network,
            ControlPlane control,
            TimedPeers links,
            SimIo io,
            List<VirtualLoop> loops,
            FileStore disk) {
        this.time = new NodeTime(process, network, disk, control::voterIds);
        this.process = process;
        this.network = network;
        this.control = control;
        this.links = links;
        this.io = io;
        this.loops = loops;
        this.latencies = links.sampler(process.clock()::nowNanos, io::probe);
    }

    void start(Loop.Factory factory, BrokerSession session, Consumer<Boolean> cutOff) {
        onCutOff = cutOff;
        session.reportLatencies(latencies::report);
        monitor = ProgressLoop.start(
                factory, ProgressSettings.DEFAULT, control.source(), session, links, this, RunningNode.TASKS);
    }

    /** Passes the metadata to the replicas. With the cluster clock, which starts after the registration, they wait for it (K4). */
    void whenTimeIsKnown(NodeWorld world, Loop.Factory factory, BrokerSession session, MetadataListener replicas) {
        if (world.plan().shape().clocks()) {
            time.install();
            var unused = session.registered()
                    .thenRun(() -> time.start(factory, () -> control.source().listen(replicas)));
        } else {
            control.source().listen(replicas);
        }
    }

    void sampleLatencies(MetadataImage image) {
        latencies.sample(image);
    }

    ProgressView view() {
        return view;
    }

    List<VirtualLoop> loops() {
        return loops;
    }

    void hangVoter(Voter.Hang how) {
        control.voter().ifPresent(voter -> voter.hang(how));
    }

    @Override
    public Set<Integer> voters() {
        return control.voterIds();
    }

    @Override
    public Optional<MetadataQuorum> voter() {
        return control.voter().map(MetadataQuorum.class::cast);
    }

    @Override
    public Optional<ControllerLoop> controller() {
        return control.ownController();
    }

    @Override
    public LocalWaits localWaits(long nowNanos) {
        LocalWaits all = LocalWaits.ofDisk(latencies.diskProbeNanos(), nowNanos - io.lastFlushNanos());
        for (VirtualLoop loop : loops) {
            // Only a held loop delays a probe, so the others are spared the event.
            if (loop.isHeld() && !UNWATCHED.contains(loop.name())) {
                if (probedNanos.putIfAbsent(loop, nowNanos) == null) {
                    loop.post(() -> probedNanos.remove(loop));
                }
                long nanos = nowNanos - probedNanos.getOrDefault(loop, nowNanos);
                all = all.plus(new LocalWaits(List.of(new Wait(Cause.THREAD, "thread " + loop.name(), nanos)), nanos));
            }
        }
        return all;
    }

    @Override
    public void changed(ProgressView next) {
        if (next.isCutOff() != view.isCutOff()) {
            onCutOff.accept(next.isCutOff());
        }
        view = next;
    }

    @Override
    public CompletableFuture<Optional<ProgressReport>> exchange(int voter, ProgressReport report) {
        return channels.computeIfAbsent(voter, Channel::new).send(report);
    }

    /** A connection to a voter, with at most one report in flight. */
    private final class Channel implements StreamHandler {
        private final NetStream stream;
        private CompletableFuture<Optional<ProgressReport>> response = new CompletableFuture<>();

        Channel(int voter) {
            stream = network.dial(process.node(), voter, StreamKind.PROGRESS, "progress", this);
        }

        CompletableFuture<Optional<ProgressReport>> send(ProgressReport report) {
            response = new CompletableFuture<>();
            stream.send(report);
            NodeProcess.Task timeout = process.after(TIMEOUT_NANOS, "progress report times out", null, () -> {
                stream.close();
                onClosed(Closed.TIMED_OUT);
            });
            return response.whenComplete((theirs, failure) -> timeout.cancel());
        }

        @Override
        public void onMessage(Object payload) {
            response.complete(payload instanceof ProgressReport theirs ? Optional.of(theirs) : Optional.empty());
        }

        @Override
        public void onClosed(Closed why) {
            channels.remove(stream.peer(), this);
            if (why == Closed.REFUSED) {
                response.complete(Optional.empty());
            } else {
                response.completeExceptionally(new IOException(why.name()));
            }
        }
    }

    @Nullable
    StreamHandler accept(NetStream stream, Object hello) {
        if (hello.equals(NodeTime.HELLO)) {
            return time.accept(stream);
        }
        return new StreamHandler() {
            @Override
            public void onMessage(Object payload) {
                Optional<ProgressReport> own = Objects.requireNonNull(monitor).exchange((ProgressReport) payload);
                stream.send(own.isPresent() ? own.get() : NO_REPORT);
            }

            @Override
            public void onClosed(Closed why) {}
        };
    }
}
