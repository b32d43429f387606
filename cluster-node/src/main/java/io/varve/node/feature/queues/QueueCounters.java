// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.queues;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.node.metrics.LatencyMetrics;
import io.varve.node.metrics.Series;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueObserver;
import io.varve.queue.core.QueueObserver.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/** Counts what happens to the records of queues in the partitions that this node leads. <i>Thread-safe.</i> */
public final class QueueCounters implements MultiCollector {
    /** Further queues are counted together, under {@link #OTHERS}. */
    static final int QUEUES_MAX = 500;

    static final String OTHERS = "(others)";

    /** The counters of a queue disappear when it has had no open partition here for this long. */
    static final Duration RETENTION = Duration.ofMinutes(30);

    private final Timer ackTimes;
    private final LongSupplier nanos;
    private final Map<String, Counts> queues = new HashMap<>(); // guarded by this

    public QueueCounters(MeterRegistry registry, LongSupplier nanos) {
        this.nanos = nanos;
        this.ackTimes = LatencyMetrics.timer(
                registry,
                "varve.queue.ack",
                "Acknowledgement latency of queues: the time from the arrival of acknowledgements at the partition's"
                        + " leader until they are durable.");
    }

    /** Returns the observer for a core of the queue that opens now. */
    public synchronized QueueObserver observer(String queue) {
        String label = queues.size() < QUEUES_MAX || queues.containsKey(queue) ? queue : OTHERS;
        Counts counts = queues.computeIfAbsent(label, name -> new Counts());
        counts.openNanos = nanos.getAsLong();
        return counts;
    }

    /** The node calls this periodically, with the queues that have open cores. */
    public synchronized void retain(Set<String> open) {
        long now = nanos.getAsLong();
        queues.forEach((queue, counts) -> {
            if (open.contains(queue) || queue.equals(OTHERS)) {
                counts.openNanos = now;
            }
        });
        queues.values().removeIf(counts -> now - counts.openNanos > RETENTION.toNanos());
    }

    @Override
    public synchronized MetricSnapshots collect() {
        Series deliveries = new Series(
                "varve_queue_deliveries",
                "Records that the queue's workers have acquired from this node, including retries.");
        Series outcomes = new Series(
                "varve_queue_outcomes",
                "What has happened to the queue's records on this node, by outcome. A delivery ends as accepted,"
                        + " released, rejected, returned, lock_expired or connection_lost. A record is dead after"
                        + " rejected, limit_reached or unreadable, and then copied or discarded. Records that the log"
                        + " has lost are expired (retention) or vanished (compaction). A redrive counts as redriven.");
        queues.forEach((queue, counts) -> {
            Labels labels = Labels.of("queue", queue);
            deliveries.add(labels, counts.deliveries.get());
            for (Outcome outcome : Outcome.values()) {
                outcomes.add(
                        labels.add("outcome", outcome.name().toLowerCase(Locale.ROOT)),
                        counts.outcomes.get(outcome.ordinal()));
            }
        });
        return new MetricSnapshots(deliveries.counter(), outcomes.counter());
    }

    private final class Counts implements QueueObserver {
        final AtomicLong deliveries = new AtomicLong();
        final AtomicLongArray outcomes = new AtomicLongArray(Outcome.values().length);
        long openNanos; // guarded by the outer object

        @Override
        public void acquired(Grant grant) {
            deliveries.addAndGet(grant.recordCount());
        }

        @Override
        public void outcome(long firstOffset, long lastOffset, Outcome outcome) {
            outcomes.addAndGet(outcome.ordinal(), lastOffset - firstOffset + 1);
        }

        @Override
        public void confirmed(long millis) {
            ackTimes.record(millis, TimeUnit.MILLISECONDS);
        }
    }
}
