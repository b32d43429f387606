// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.node.health.MemoryWatch;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/** The heap for stored state, by share, and the node's direct memory. <i>Thread-safe.</i> */
public record MemoryMetrics(StateMemory memory, MemoryWatch watch, LongSupplier directUsedBytes, long directLimitBytes)
        implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots(
                Series.gauge(
                        "varve_state_memory_pool_bytes",
                        "Heap for all stored state (state.memory.bytes).",
                        memory.limitBytes()),
                byShare("varve_state_memory_used_bytes", "Estimated heap that the share holds.", memory::usedBytes)
                        .gauge(),
                byShare(
                                "varve_state_memory_limit_bytes",
                                "Heap that the share may hold, given what the other shares hold.",
                                memory::limitBytes)
                        .gauge(),
                byShare(
                                "varve_state_memory_exhausted",
                                "1 if the share has recently refused new state or stays above its limit, otherwise 0.",
                                share -> watch.isExhausted(share) ? 1 : 0)
                        .gauge(),
                byShare("varve_state_memory_refusals", "Times that the share refused new state.", memory::refusals)
                        .counter(),
                holders(),
                Series.gauge(
                        "varve_direct_memory_used_bytes",
                        "Direct memory that the JVM counts towards its limit.",
                        directUsedBytes.getAsLong()),
                Series.gauge("varve_direct_memory_limit_bytes", "Limit of the JVM's direct memory.", directLimitBytes),
                Series.counter(
                        "varve_direct_memory_failed_allocations",
                        "Allocations that failed at the limit of direct memory.",
                        watch.failedAllocations()));
    }

    private GaugeSnapshot holders() {
        var holders = new Series(
                "varve_state_memory_holder_bytes",
                "Heap held by each of the three largest holders; present only while the share is exhausted.");
        for (StateShare share : StateShare.values()) {
            if (watch.isExhausted(share)) {
                memory.usage(share)
                        .largest()
                        .forEach(holder -> holders.add(labels(share).add("holder", holder.name()), holder.bytes()));
            }
        }
        return holders.gauge();
    }

    private static Series byShare(String name, String help, ToDoubleFunction<StateShare> value) {
        return new Series(name, help).add(List.of(StateShare.values()), MemoryMetrics::labels, value);
    }

    private static Labels labels(StateShare share) {
        return Labels.of("share", share.label());
    }
}
