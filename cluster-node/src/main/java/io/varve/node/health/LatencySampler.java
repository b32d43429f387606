// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.metadata.LatencyReport;
import io.varve.metadata.image.MetadataImage;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures this node's disk, links and loops for the controller (P51). It times probes instead of client traffic, so the results are comparable between
 * nodes with different loads, and also exist on an idle node. <i>Thread-safe.</i>
 */
public final class LatencySampler {
    /** How often {@link #sample} must be called. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private final LongSupplier clock;
    private final Probe disk;
    private final Probe loops;
    private final Supplier<Map<Integer, Long>> roundTrips;
    private final Map<Integer, LatencyWindow> links = new TreeMap<>(); // guarded by this
    private Set<Integer> answeredBefore = Set.of(); // guarded by this
    private volatile Optional<LatencyReport> report = Optional.empty(); // volatile: read by the heartbeats

    /**
     * None of the arguments may block.
     *
     * @param flush starts a small write and its flush
     * @param visitLoops starts an empty task on every replication loop
     * @param roundTrips returns the shortest round trip to each node since it was last called
     */
    public LatencySampler(
            LongSupplier clock,
            Supplier<CompletableFuture<Void>> flush,
            Supplier<CompletableFuture<Void>> visitLoops,
            Supplier<Map<Integer, Long>> roundTrips) {
        this.clock = clock;
        this.disk = new Probe(flush);
        this.loops = new Probe(visitLoops);
        this.roundTrips = roundTrips;
    }

    /** An operation that is timed repeatedly, with at most one in flight. */
    private final class Probe {
        final LatencyWindow window = new LatencyWindow();
        private final Supplier<CompletableFuture<Void>> operation;
        private @Nullable CompletableFuture<Long> endNanos;
        private long startNanos;

        Probe(Supplier<CompletableFuture<Void>> operation) {
            this.operation = operation;
        }

        void sample() {
            long now = clock.getAsLong();
            if (endNanos != null) {
                // An operation that hangs counts with its age.
                window.add(endNanos.getNow(now) - startNanos);
                if (!endNanos.isDone()) {
                    return;
                }
            }
            startNanos = now;
            endNanos = operation.get().handle((done, failure) -> clock.getAsLong());
        }
    }

    /** Takes one sample of everything, unless the cluster has no use for it. */
    public synchronized void sample(MetadataImage image) {
        if (image.brokers().size() < 2) {
            report = Optional.empty();
            return;
        }
        disk.sample();
        loops.sample();
        Map<Integer, Long> answered = roundTrips.get();
        links.keySet().removeIf(node -> !answered.containsKey(node) && !answeredBefore.contains(node));
        answeredBefore = answered.keySet();
        answered.forEach((node, nanos) ->
                links.computeIfAbsent(node, id -> new LatencyWindow()).add(nanos));
        if (disk.window.isFull()) {
            report = Optional.of(new LatencyReport(
                    disk.window.quantiles(), loops.window.quantiles().medianNanos(), slowestLinks()));
        }
    }

    private List<LatencyReport.Link> slowestLinks() {
        return links.entrySet().stream()
                .filter(link -> link.getValue().isFull())
                .map(link ->
                        new LatencyReport.Link(link.getKey(), link.getValue().quantiles()))
                .sorted(Comparator.comparingLong(link -> -link.roundTrip().medianNanos()))
                .limit(LatencyReport.MAX_LINKS)
                .toList();
    }

    /** Returns the age of the disk probe that is in flight, or 0. */
    public synchronized long diskProbeNanos() {
        return disk.endNanos == null || disk.endNanos.isDone() ? 0 : clock.getAsLong() - disk.startNanos;
    }

    /** Returns empty until there are enough samples. */
    public Optional<LatencyReport> report() {
        return report;
    }
}
