// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.mqtt.MqttSettings;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.node.metrics.Series;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** The state of the MQTT shards that this node coordinates, and the node's limits. <i>Thread-safe.</i> */
public final class MqttGauges implements MultiCollector {
    /** If one of the cores' loops is busy for longer, a scrape reports the previous values. */
    private static final long WAIT_MILLIS = 250;

    private final Supplier<CompletableFuture<List<MqttStatus>>> status;
    private final MqttSettings settings;
    private CompletableFuture<?> pending = CompletableFuture.completedFuture(null); // guarded by this
    private volatile List<MqttStatus> latest = List.of(); // volatile: written on one of the cores' loops

    public MqttGauges(Supplier<CompletableFuture<List<MqttStatus>>> status, MqttSettings settings) {
        this.status = status;
        this.settings = settings;
    }

    @Override
    public MetricSnapshots collect() {
        refresh()
                .handle((done, failure) -> true)
                .completeOnTimeout(false, WAIT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        List<MqttStatus> shards = latest;
        return new MetricSnapshots(
                gauge(
                        "connections_limit",
                        "The most MQTT connections that this node accepts.",
                        settings.devices().connections()),
                gauge(
                        "sessions",
                        "MQTT sessions that this node coordinates, including offline ones and shared subscriptions.",
                        sum(shards, MqttStatus::sessions)),
                gauge(
                        "sessions_limit",
                        "The number of MQTT sessions at which this node refuses new ones.",
                        settings.cores().sessions()),
                gauge(
                        "subscriptions",
                        "Subscriptions of the MQTT sessions that this node coordinates.",
                        sum(shards, MqttStatus::subscriptions)),
                gauge(
                        "retained",
                        "Retained MQTT messages that this node coordinates.",
                        sum(shards, MqttStatus::retained)),
                gauge(
                        "backlog",
                        "Messages that are pending or in flight for the MQTT sessions that this node coordinates. This"
                                + " is a lower bound, because a session tracks at most 1,000 pending messages.",
                        sum(shards, MqttStatus::backlog)),
                gauge(
                        "dispatch_lag_seconds",
                        "How far the matching of records with MQTT subscriptions is behind the log: the age of the last"
                                + " record that this node's slowest shard has matched; 0 if all have reached the end.",
                        shards.stream().mapToLong(MqttStatus::dispatchLagMillis).reduce(0, Math::max) / 1000.0));
    }

    /** At most one request waits for the loop, however often the node is scraped. */
    private synchronized CompletableFuture<?> refresh() {
        if (pending.isDone()) {
            pending = status.get().thenAccept(shards -> latest = shards);
        }
        return pending;
    }

    private static double sum(List<MqttStatus> shards, ToLongFunction<MqttStatus> value) {
        return (double) shards.stream().mapToLong(value).sum();
    }

    private static GaugeSnapshot gauge(String name, String help, double value) {
        return Series.gauge("varve_mqtt_" + name, help, value);
    }
}
