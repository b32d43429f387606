// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.node.health.MemoryWatch;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** The heap for stored state, by share, and the node's direct memory. <i>Thread-safe.</i> */
public final class MemoryMetrics implements MultiCollector {
    private final StateMemory memory;
    private final MemoryWatch watch;
    private final LongSupplier directUsedBytes;
    private final long directLimitBytes;

    public MemoryMetrics(StateMemory memory, MemoryWatch watch, LongSupplier directUsedBytes, long directLimitBytes) {
        this.memory = memory;
        this.watch = watch;
        this.directUsedBytes = directUsedBytes;
        this.directLimitBytes = directLimitBytes;
    }

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(
                gauge(
                        "varve_state_memory_pool_bytes",
                        "Heap for all stored state (state.memory.bytes).",
                        memory.limitBytes()),
                byShare("varve_state_memory_used_bytes", "Estimated heap that the share holds.", memory::usedBytes),
                byShare(
                        "varve_state_memory_limit_bytes",
                        "Heap that the share may hold, given what the other shares hold.",
                        memory::limitBytes),
                byShare(
                        "varve_state_memory_exhausted",
                        "1 if the share has recently refused new state or stays above its limit, otherwise 0.",
                        share -> watch.isExhausted(share) ? 1 : 0),
                refusals(),
                holders(),
                gauge(
                        "varve_direct_memory_used_bytes",
                        "Direct memory that the JVM counts towards its limit.",
                        directUsedBytes.getAsLong()),
                gauge("varve_direct_memory_limit_bytes", "Limit of the JVM's direct memory.", directLimitBytes),
                CounterSnapshot.builder()
                        .name("varve_direct_memory_failed_allocations")
                        .help("Allocations that failed at the limit of direct memory.")
                        .dataPoint(count(Labels.EMPTY, watch.failedAllocations()))
                        .build());
    }

    private CounterSnapshot refusals() {
        var counter = CounterSnapshot.builder()
                .name("varve_state_memory_refusals")
                .help("Times that the share refused new state.");
        for (StateShare share : StateShare.values()) {
            counter.dataPoint(count(labels(share), memory.refusals(share)));
        }
        return counter.build();
    }

    private GaugeSnapshot holders() {
        var gauge = GaugeSnapshot.builder()
                .name("varve_state_memory_holder_bytes")
                .help("Heap held by each of the three largest holders; present only while the share is exhausted.");
        for (StateShare share : StateShare.values()) {
            if (watch.isExhausted(share)) {
                memory.usage(share)
                        .largest()
                        .forEach(holder ->
                                gauge.dataPoint(point(labels(share).add("holder", holder.name()), holder.bytes())));
            }
        }
        return gauge.build();
    }

    private static GaugeSnapshot byShare(String name, String help, ToLongFunction<StateShare> value) {
        var gauge = GaugeSnapshot.builder().name(name).help(help);
        for (StateShare share : StateShare.values()) {
            gauge.dataPoint(point(labels(share), value.applyAsLong(share)));
        }
        return gauge.build();
    }

    private static GaugeSnapshot gauge(String name, String help, long value) {
        return GaugeSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(point(Labels.EMPTY, value))
                .build();
    }

    private static Labels labels(StateShare share) {
        return Labels.of("share", share.label());
    }

    private static GaugeDataPointSnapshot point(Labels labels, long value) {
        return GaugeDataPointSnapshot.builder().labels(labels).value(value).build();
    }

    private static CounterDataPointSnapshot count(Labels labels, long value) {
        return CounterDataPointSnapshot.builder().labels(labels).value(value).build();
    }
}
