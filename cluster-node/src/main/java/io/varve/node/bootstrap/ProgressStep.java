// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.loop.LoopThread;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.progress.LocalWaits;
import io.varve.metadata.progress.ProgressReport;
import io.varve.metadata.progress.ProgressSettings;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.runtime.ControllerLoop;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.peer.GrpcProgress;
import io.varve.node.progress.ProgressLoop;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts the exchange of progress reports, by which the voters find a stalled node and a node finds that it is cut off (P64 to P69). */
final class ProgressStep implements NodeStep, ProgressLoop.Host {
    private final CoreSteps base;
    private final PushStep push;
    private final LatencyStep latency;
    private final NodeHealth health;
    private final Consumer<ProgressView> onContact;
    private @Nullable GrpcProgress peers;
    private @Nullable ProgressLoop loop;

    /** @param onContact receives the view when the node's contact with the cluster changes, and must not block */
    ProgressStep(
            CoreSteps base, PushStep push, LatencyStep latency, NodeHealth health, Consumer<ProgressView> onContact) {
        this.base = base;
        this.push = push;
        this.latency = latency;
        this.health = health;
        this.onContact = onContact;
    }

    @Override
    public String name() {
        return "progress monitor";
    }

    @Override
    public void start() {
        var membership = base.config().cluster().membership();
        var settings = ProgressSettings.of(
                membership.sessionTimeout(), !membership.slowThreshold().isZero());
        base.threads()
                .watch()
                .watch(
                        () -> voter().flatMap(MetadataQuorum::applyingThread),
                        () -> voter().map(own -> own.image().index()).orElse(0L));
        peers = new GrpcProgress(
                base.data().directory().identity().clusterId(), base.peers().channels(), settings.sessionNanos() / 3);
        loop = ProgressLoop.start(
                LoopThread.factory(),
                settings,
                base.metadata().source(),
                base.registration().session(),
                push.timedPeers(),
                this,
                base.threads().tasks());
        base.serve(peers.service(loop::exchange));
    }

    @Override
    public Set<Integer> voters() {
        return base.metadata().known().nodes();
    }

    @Override
    public Optional<MetadataQuorum> voter() {
        return base.metadata().voter();
    }

    @Override
    public Optional<ControllerLoop> controller() {
        return base.controller().own();
    }

    @Override
    public LocalWaits localWaits(long nowNanos) {
        return LocalWaits.ofDisk(
                        latency.diskProbeNanos(), nowNanos - base.data().lastFlushNanos())
                .plus(base.threads().watch().sample(nowNanos));
    }

    @Override
    public CompletableFuture<Optional<ProgressReport>> exchange(int voter, ProgressReport report) {
        return Objects.requireNonNull(peers).exchange(voter, report);
    }

    @Override
    public void changed(ProgressView view) {
        ProgressView before = health.progress();
        if (view.contact() != before.contact() || view.superseded() != before.superseded()) {
            base.threads().loops().cutOff(view.isCutOff());
            onContact.accept(view);
        }
        health.progressChanged(view);
    }

    @Override
    public void stop() {
        if (loop != null) {
            loop.close();
        }
    }
}
