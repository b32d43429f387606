// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.varve.node.health.RecentRefusals;
import io.varve.proto.v1.NodeTraffic;
import io.varve.transport.BufferPool;
import java.lang.management.ManagementFactory;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's registry, with the metrics of the process and the JVM in it. <i>Thread-safe.</i> */
public final class NodeMetrics implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RecentRefusals.class);

    /** Prometheus' conventions refuse these names, which have a unit other than seconds, or a histogram's suffix. */
    private static final Set<String> UNCONVENTIONAL = Set.of("process.cpu.time", "system.cpu.count");

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gc = new JvmGcMetrics();
    private final long startNanos = System.nanoTime();
    private final LatencyMetrics times;
    private final RecentRefusals refusals;
    private final MqttMetrics mqtt;

    public NodeMetrics(int nodeId, String version) {
        registry.config().meterFilter(MeterFilter.deny(id -> UNCONVENTIONAL.contains(id.getName())));
        times = new LatencyMetrics(registry);
        refusals = new RecentRefusals(nodeId, System::nanoTime, line -> LOG.warn("{}", line));
        mqtt = new MqttMetrics(registry, refusals);
        Gauge.builder("varve.node.info", () -> 1)
                .description("Always 1. The labels give the node's id and version.")
                .tags("node", Integer.toString(nodeId), "version", version)
                .register(registry);
    }

    /** Adds the JVM's metrics. Takes a moment, so it is called when the node is up. */
    public void bindProcess() {
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ClassLoaderMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        gc.bindTo(registry);
        bindUnderCustomaryNames();
        Gauge.builder("varve.buffers.pooled.bytes", BufferPool.DEFAULT::reservedBytes)
                .description("Direct memory held by the network buffer pool.")
                .register(registry);
    }

    /** Replaces the {@link #UNCONVENTIONAL} metrics. */
    private void bindUnderCustomaryNames() {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system) {
            FunctionCounter.builder("process.cpu.seconds", system, s -> s.getProcessCpuTime() / 1e9)
                    .description("CPU time that the process has used.")
                    .register(registry);
        }
        Gauge.builder("system.cpus", Runtime.getRuntime()::availableProcessors)
                .description("CPUs available to the process.")
                .register(registry);
    }

    public MeterRegistry registry() {
        return registry;
    }

    /** Registers metrics that are computed at each scrape. */
    public void collect(MultiCollector rows) {
        registry.getPrometheusRegistry().register(rows);
    }

    public LatencyMetrics times() {
        return times;
    }

    public RecentRefusals refusals() {
        return refusals;
    }

    public MqttMetrics mqtt() {
        return mqtt;
    }

    /** Returns the few numbers that the console plots. */
    public NodeTraffic traffic() {
        NodeTraffic.Builder traffic = NodeTraffic.newBuilder();
        mqtt.traffic().ifPresent(traffic::setMqtt);
        return traffic.setUptimeMs(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos))
                .setProducedBytes(sum(CallMetrics.RECEIVED_BYTES))
                .setConsumedBytes(sum(CallMetrics.SENT_BYTES))
                .setProduce(times.ofAppends())
                .setFlush(times.ofFlushes())
                .build();
    }

    private long sum(String counter) {
        return (long) registry.find(counter).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    /** Returns all metrics in Prometheus' text format. */
    public String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        gc.close();
        registry.close();
    }
}
