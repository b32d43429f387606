// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.diagnostics.StallProblems;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.progress.Wait;
import io.varve.metadata.runtime.SteadyTimer;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.LatencySampler;
import io.varve.node.health.NodeHealth;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.RealFiles;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the probes by which the controller finds slow nodes (P51), and logs the marks and this node's long waits. */
final class LatencyStep implements NodeStep {
    private static final Logger LOG = LoggerFactory.getLogger(LatencyStep.class);
    private static final int PROBE_BYTES = 4096;
    private static final long STOP_SECONDS = 2;

    private final CoreSteps base;
    private final PushStep push;
    private final NodeHealth health;
    private final FileStore files = new RealFiles();
    private final SteadyTimer timer;
    /** The probe has its own thread, so that it neither waits behind the logs nor delays the samples. */
    private final SteadyTimer diskThread;

    private LongSupplier diskProbeNanos = () -> 0;
    private final Map<Integer, Slowness> loggedMarks = new HashMap<>(); // confined to the timer
    private boolean wasWaiting; // confined to the timer

    LatencyStep(CoreSteps base, PushStep push, TaskWatch tasks, NodeHealth health) {
        this.health = health;
        this.base = base;
        this.push = push;
        this.timer = new SteadyTimer("latency-sampler", tasks);
        this.diskThread = new SteadyTimer("disk-probe", tasks);
    }

    @Override
    public String name() {
        return "latency probes";
    }

    @Override
    public void start() {
        if (base.config().cluster().membership().slowThreshold().isZero()) {
            return;
        }
        LatencySampler sampler =
                push.timedPeers().sampler(System::nanoTime, () -> CompletableFuture.runAsync(this::flush, diskThread));
        diskProbeNanos = sampler::diskProbeNanos;
        base.registration().session().reportLatencies(sampler::report);
        timer.every("measuring latencies", LatencySampler.INTERVAL, () -> {
            MetadataImage image = base.image();
            sampler.sample(image);
            image.brokers().values().forEach(this::logMark);
            logWait();
        });
    }

    /** Returns the age of the disk probe that is in flight, or 0. */
    long diskProbeNanos() {
        return diskProbeNanos.getAsLong();
    }

    private void flush() {
        if (base.data().directory().failure().isPresent()) { // P36
            return;
        }
        Path path = base.config().storage().directory().resolve(".probe");
        try (StoreFile file = files.open(path, files.exists(path) ? FileStore.Mode.WRITE : FileStore.Mode.CREATE)) {
            file.writeFully(ByteBuffer.allocate(PROBE_BYTES).putLong(0, System.nanoTime()), 0);
            file.force();
        } catch (IOException e) {
            // A full or failed disk is reported by the logs that are on it.
            LOG.debug("could not write {}", path, e);
        }
    }

    /** Every node logs every mark, because a stalled node may neither apply its own nor be able to write its log. */
    private void logMark(BrokerImage node) {
        Slowness mark = node.liveness().slowness().orElse(null);
        if (mark != null && !mark.equals(loggedMarks.put(node.id(), mark))) {
            LOG.warn("{}; other nodes take over where they can", mark.describe(node.id()));
        } else if (mark == null && loggedMarks.remove(node.id()) != null) {
            LOG.info("node {} is no longer marked as slow or stalled", node.id());
        }
    }

    private void logWait() {
        Optional<Wait> wait = StallProblems.longWait(health.progress());
        if (wait.isPresent() && !wasWaiting) {
            LOG.warn("{}", StallProblems.describe(base.nodeId(), wait.get()));
        }
        wasWaiting = wait.isPresent();
    }

    @Override
    public void stop() throws InterruptedException {
        for (SteadyTimer thread : List.of(timer, diskThread)) {
            thread.shutdown();
            thread.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
        }
    }
}
