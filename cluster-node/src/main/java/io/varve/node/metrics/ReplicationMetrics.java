// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.NodePartitions;
import io.varve.replication.PartitionView;
import io.varve.replication.Role;
import io.varve.replication.leader.FollowerView;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Exports the replication state of partitions. A partition is reported by its leader, or by the active controller if it has none, so that the sum
 * over all nodes is correct. The series of single partitions exist only during a scrape. <i>Thread-safe.</i>
 *
 * @param controls whether this node is the active controller
 */
public record ReplicationMetrics(
        int nodeId,
        Supplier<MetadataImage> image,
        NodePartitions partitions,
        ScrapedPartitions scraped,
        BooleanSupplier controls)
        implements MultiCollector {

    /** A loop that is busy for longer is left out of this scrape. */
    private static final long TIMEOUT_MILLIS = 2000;

    /** Registers the metrics that are not per partition. */
    public void bindCounts(MeterRegistry registry) {
        gauge(
                registry,
                "varve.controller.active",
                "1 if this node is the active controller, otherwise 0. The sum over all nodes should be 1.",
                () -> controls.getAsBoolean() ? 1 : 0);
        gauge(
                registry,
                "varve.partitions.offline",
                "Offline partitions, which have no leader. Only the active controller reports them.",
                () -> controls.getAsBoolean() ? count(p -> !p.hasLeader()) : 0);
        gauge(
                registry,
                "varve.partitions.under.replicated",
                "Under-replicated partitions led by this node: at least one replica is not in the ISR.",
                () -> count(p -> leads(p) && !p.outOfSync().isEmpty()));
        gauge(
                registry,
                "varve.partitions.under.min.isr",
                "Partitions led by this node whose ISR is smaller than min.insync.replicas, so that writes with acks=all are refused.",
                () -> count(p -> leads(p) && p.isr().size() < p.effectiveMinIsr()));
        gauge(
                registry,
                "varve.partitions.data.loss",
                "Partitions with an unacknowledged data-loss notice. Only the active controller reports them.",
                () -> controls.getAsBoolean()
                        ? image.get().topics().all().stream()
                                .mapToInt(topic -> topic.dataLoss().size())
                                .sum()
                        : 0);
        for (Cause cause : List.of(Cause.DISK, Cause.LINK)) {
            Gauge.builder("varve.node.slow", () -> isSlow(cause) ? 1 : 0)
                    .description(
                            "1 while this node is marked as much slower than its peers, by cause (disk or link), otherwise 0.")
                    .tag("cause", cause.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
        FunctionCounter.builder("varve.unclean.elections", partitions, NodePartitions::uncleanElections)
                .description(
                        "Unclean leader elections that this node won; acknowledged records may have been lost in each.")
                .register(registry);
    }

    private static void gauge(MeterRegistry registry, String name, String meaning, Supplier<Number> number) {
        Gauge.builder(name, number).description(meaning).register(registry);
    }

    private boolean isSlow(Cause cause) {
        return image.get()
                .broker(nodeId)
                .flatMap(self -> self.liveness().slowness())
                .filter(slowness -> slowness.cause() == cause && !slowness.isStall())
                .isPresent();
    }

    private boolean leads(PartitionImage partition) {
        return partition.leader() == nodeId;
    }

    private long count(Predicate<PartitionImage> condition) {
        return image.get().topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(condition)
                .count();
    }

    @Override
    public MetricSnapshots collect() {
        Series replicas = new Series("varve_partition_replicas", "Number of replicas assigned to the partition.");
        Series inSync =
                new Series("varve_partition_isr_size", "Number of in-sync replicas (ISR), including the leader.");
        Series minimum = new Series("varve_partition_min_isr", "Number of in-sync replicas that acks=all requires.");
        Series lag = new Series(
                "varve_partition_follower_lag",
                "Replication lag: the records in the leader's log that the follower has not confirmed.");
        Series lagSeconds = new Series(
                "varve_partition_follower_lag_seconds",
                "Time since the follower was last caught up with the leader; 0 if it is caught up.");
        MetadataImage now = image.get();
        for (Seen seen : seen()) {
            Optional<PartitionImage> state = now.topics().find(seen.id());
            if (state.isEmpty() || seen.view().status().state() != Role.LEADING) {
                continue;
            }
            replicas.add(seen.labels(), state.get().replicas().size());
            inSync.add(seen.labels(), state.get().isr().size());
            minimum.add(seen.labels(), state.get().effectiveMinIsr());
            for (FollowerView follower : seen.view().followers()) {
                Labels labels = seen.labels().add("follower", Integer.toString(follower.node()));
                long behind = lag(follower, seen.view());
                boolean hasAll = behind == 0 && follower.state() == FollowerView.State.STREAM;
                lag.add(labels, behind);
                lagSeconds.add(labels, hasAll ? 0 : secondsSince(follower.lastCaughtUpNanos(), seen.view()));
            }
        }
        return MetricSnapshots.of(replicas.gauge(), inSync.gauge(), minimum.gauge(), lag.gauge(), lagSeconds.gauge());
    }

    /** Returns the follower's lag in records. For a disconnected follower, it counts from the last confirmed offset. */
    private static long lag(FollowerView follower, PartitionView leader) {
        var at = leader.status().positions();
        return Math.max(
                0,
                at.logEndOffset()
                        - Math.max(at.localStartOffset(), follower.match().writtenEndOffset()));
    }

    private static double secondsSince(long nanos, PartitionView view) {
        return Math.max(0, view.takenNanos() - nanos) / 1e9;
    }

    private record Seen(HostedPartition hosted, PartitionView view) {

        ReplicaId id() {
            return new ReplicaId(hosted.partition().id().topicId(), hosted.number());
        }

        Labels labels() {
            return Labels.of("topic", hosted.topic(), "partition", Integer.toString(hosted.number()));
        }
    }

    /** Collects the views of the partitions that this node leads, from all loops in parallel. */
    private List<Seen> seen() {
        List<CompletableFuture<Seen>> views = new ArrayList<>();
        for (HostedPartition hosted : scraped.all()) {
            if (hosted.partition().status().state() == Role.LEADING
                    && partitions.table().isNewest(hosted)) {
                views.add(hosted.partition().view().thenApply(view -> new Seen(hosted, view)));
            }
        }
        try {
            CompletableFuture.allOf(views.toArray(CompletableFuture<?>[]::new))
                    .get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) { // The partitions that have responded are still reported.
        }
        return views.stream()
                .filter(view -> view.isDone() && !view.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList();
    }
}
