// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.mqtt.MqttSettings;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.node.feature.mqtt.MqttGauges;
import io.varve.proto.v1.MqttTraffic;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class MqttMetricsTest {
    private static final CompletableFuture<List<MqttStatus>> SHARDS = CompletableFuture.completedFuture(
            List.of(new MqttStatus(0, 3, 5, 2, 7, 11, 1_500), new MqttStatus(4, 1, 1, 1, 1, 1, 500)));

    @AutoClose
    private final NodeMetrics node = new NodeMetrics(1, "test");

    private final MqttMetrics mqtt = node.mqtt();

    @Test
    void shouldCountEachEventUnderItsLabels() {
        mqtt.opened();
        mqtt.opened();
        mqtt.closed(DeviceObserver.Disconnect.TAKEN_OVER);
        mqtt.published(2, 3_000_000);
        mqtt.delivered(0);
        mqtt.delivered(1);
        mqtt.dropped(DeviceObserver.Drop.TOO_LARGE);
        mqtt.dropped(MqttObserver.Drop.RETENTION, 40);
        mqtt.subscriptionsRefused(3, "hub", "no ACL allows it");
        mqtt.scanned(512);

        assertThat(node.scrape().lines())
                .contains(
                        "varve_mqtt_connections 1.0",
                        "varve_mqtt_disconnects_total{reason=\"taken_over\"} 1.0",
                        "varve_mqtt_messages_total{direction=\"in\",qos=\"2\"} 1.0",
                        "varve_mqtt_messages_total{direction=\"out\",qos=\"2\"} 0.0",
                        "varve_mqtt_publish_duration_seconds_bucket{le=\"0.0025\"} 0",
                        "varve_mqtt_publish_duration_seconds_bucket{le=\"0.005\"} 1",
                        "varve_mqtt_dropped_total{reason=\"too_large\"} 1.0",
                        "varve_mqtt_dropped_total{reason=\"retention\"} 40.0",
                        "varve_mqtt_refused_subscriptions_total 3.0",
                        "varve_mqtt_scan_bytes_total 512.0");
        assertThat(node.traffic().getMqtt())
                .extracting(MqttTraffic::getConnections, MqttTraffic::getPublished, MqttTraffic::getDelivered)
                .containsExactly(1, 1L, 2L);
    }

    @Test
    void shouldReportNoTrafficBeforeTheFirstConnection() {
        assertThat(node.traffic().hasMqtt()).isFalse();
    }

    @Test
    void shouldSumTheShardsAndReportTheLargestLag() {
        node.collect(new MqttGauges(() -> SHARDS, MqttSettings.DEFAULT));

        assertThat(node.scrape().lines())
                .contains(
                        "varve_mqtt_sessions 4.0",
                        "varve_mqtt_subscriptions 6.0",
                        "varve_mqtt_retained 8.0",
                        "varve_mqtt_backlog 12.0",
                        "varve_mqtt_dispatch_lag_seconds 1.5");
        assertThat(MetricNames.faults(node.scrape())).isEmpty();
    }

    @Test
    void shouldKeepThePreviousGaugesAndAskOnlyOnceWhileTheLoopIsStuck() {
        AtomicInteger requests = new AtomicInteger();
        node.collect(new MqttGauges(
                () -> requests.incrementAndGet() == 1 ? SHARDS : new CompletableFuture<>(), MqttSettings.DEFAULT));

        for (int i = 0; i < 3; i++) {
            assertThat(node.scrape().lines()).contains("varve_mqtt_sessions 4.0");
        }
        assertThat(requests).hasValue(2);
    }
}
