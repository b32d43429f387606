// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.varve.coordinator.CoordinatorObserver;
import io.varve.coordinator.core.ShardCore.Role;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** The metrics that every feature's coordinator has. <i>Thread-safe.</i> */
public final class CoordinatorMetrics implements CoordinatorObserver {
    private final Timer loadTimes;
    private final Timer queueTimes;
    private final AtomicIntegerArray shards = new AtomicIntegerArray(Role.values().length); // by ordinal
    private final Map<Integer, Long> loadStartNanos = new ConcurrentHashMap<>();

    public CoordinatorMetrics(MeterRegistry registry, String feature) {
        Tags tags = Tags.of("feature", feature);
        loadTimes = LatencyMetrics.timer(
                registry,
                "varve.coordinator.load",
                "Time that a coordinator took to load a shard, during which it refused the shard's requests.",
                tags);
        queueTimes = LatencyMetrics.timer(
                registry,
                "varve.coordinator.queue",
                "Time that an operation waited for its coordinator's thread.",
                tags);
        for (Role role : List.of(Role.LOADING, Role.ACTIVE, Role.BROKEN)) {
            Gauge.builder("varve.coordinator.shards", () -> shards.get(role.ordinal()))
                    .description(
                            "Shards that this node coordinates, by state: loading, active or broken (its log cannot be read).")
                    .tags(tags.and("state", role.name().toLowerCase(Locale.ROOT)))
                    .register(registry);
        }
    }

    @Override
    public Runnable onQueued(Runnable operation) {
        long queuedNanos = System.nanoTime();
        return () -> {
            queueTimes.record(System.nanoTime() - queuedNanos, TimeUnit.NANOSECONDS);
            operation.run();
        };
    }

    @Override
    public void onShardChanged(int shard, Role from, Role to) {
        Long startNanos =
                to == Role.LOADING ? loadStartNanos.put(shard, System.nanoTime()) : loadStartNanos.remove(shard);
        if (startNanos != null && to == Role.ACTIVE) {
            loadTimes.record(System.nanoTime() - startNanos, TimeUnit.NANOSECONDS);
        }
        shards.decrementAndGet(from.ordinal());
        shards.incrementAndGet(to.ordinal());
    }
}
