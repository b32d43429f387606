// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.node.health.RecentRefusals;
import io.varve.node.health.RecentRefusals.Kind;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttTraffic;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Counts the events of a node's MQTT connections and cores. Every counter exists from the start, so an event needs no look-up, and no label holds a
 * client's text. <i>Thread-safe.</i>
 */
public final class MqttMetrics implements DeviceObserver, MqttObserver {
    private static final String DROPPED = "varve.mqtt.dropped";
    private static final String DROPPED_HELP =
            "MQTT messages that did not reach the log, a subscriber or the retained messages, by reason: not_authorized,"
                    + " too_large, refused, unavailable, slow_subscriber, expired, retention, invalid_record,"
                    + " retained_limit or will_refused.";

    private final AtomicInteger connections = new AtomicInteger();
    private final Counter[] published; // by QoS
    private final Counter[] delivered;
    private final Counter[] disconnects; // by ordinal
    private final Counter[] listenerDrops;
    private final Counter[] coreDrops;
    private final Counter refusedSubscriptions;
    private final Counter scanBytes;
    private final Timer publishTimes;
    private final RecentRefusals refusals;

    MqttMetrics(MeterRegistry registry, RecentRefusals refusals) {
        this.refusals = refusals;
        Gauge.builder("varve.mqtt.connections", connections::get)
                .description("Open MQTT connections of this node, including those that have not sent CONNECT yet.")
                .register(registry);
        published = byQos(registry, "in");
        delivered = byQos(registry, "out");
        disconnects = byReason(
                registry,
                "varve.mqtt.disconnects",
                "MQTT connections that ended or were refused, by reason: normal, connection_lost, timeout, taken_over,"
                        + " protocol_error, not_authorized, limit, slow_subscriber, unavailable, administrative or"
                        + " shutdown.",
                Disconnect.values());
        listenerDrops = byReason(registry, DROPPED, DROPPED_HELP, DeviceObserver.Drop.values());
        coreDrops = byReason(registry, DROPPED, DROPPED_HELP, MqttObserver.Drop.values());
        refusedSubscriptions = Counter.builder("varve.mqtt.refused.subscriptions")
                .description("MQTT subscriptions of this node's clients that a limit, an ACL or a route has refused.")
                .register(registry);
        scanBytes = Counter.builder("varve.mqtt.scan.bytes")
                .description("Bytes of records that this node has examined for MQTT sessions with a long backlog.")
                .register(registry);
        publishTimes = LatencyMetrics.timer(
                registry,
                "varve.mqtt.publish.duration",
                "MQTT publish latency: the time from the arrival of a PUBLISH until its record is committed.");
    }

    private static Counter[] byQos(MeterRegistry registry, String direction) {
        return Stream.of("0", "1", "2")
                .map(qos -> Counter.builder("varve.mqtt.messages")
                        .description("MQTT messages that this node's clients have published to the log (in), or that"
                                + " it has sent to them (out).")
                        .tags("direction", direction, "qos", qos)
                        .register(registry))
                .toArray(Counter[]::new);
    }

    private static Counter[] byReason(MeterRegistry registry, String name, String help, Enum<?>[] reasons) {
        return Arrays.stream(reasons)
                .map(reason -> Counter.builder(name)
                        .description(help)
                        .tag("reason", reason.name().toLowerCase(Locale.ROOT))
                        .register(registry))
                .toArray(Counter[]::new);
    }

    @Override
    public void opened() {
        connections.incrementAndGet();
    }

    @Override
    public void closed(Disconnect reason) {
        disconnects[reason.ordinal()].increment();
        connections.decrementAndGet();
    }

    @Override
    public void published(int qos, long nanos) {
        published[qos].increment();
        publishTimes.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void delivered(int qos) {
        delivered[qos].increment();
    }

    @Override
    public void dropped(DeviceObserver.Drop reason) {
        listenerDrops[reason.ordinal()].increment();
    }

    @Override
    public void dropped(MqttObserver.Drop reason, long messages) {
        coreDrops[reason.ordinal()].increment((double) messages);
    }

    @Override
    public void subscriptionsRefused(int count, String clientId, String why) {
        refusedSubscriptions.increment(count);
        refusals.report(Kind.MQTT_SUBSCRIPTION_REFUSED, count, "of the client " + clientId + ": " + why);
    }

    @Override
    public void limitReached(String client, DeviceRefusal refusal) {
        Kind kind = refusal.reason() == DeviceRefusal.PACKET_TOO_LARGE
                ? Kind.MQTT_PACKET_TOO_LARGE
                : Kind.MQTT_CONNECTION_REFUSED;
        refusals.report(kind, 1, "of the client " + client + ": " + refusal.why());
    }

    @Override
    public void publishRefused(MqttMessage message, String why) {
        refusals.report(Kind.MQTT_PUBLISH_REFUSED, 1, describe(message, why));
    }

    @Override
    public void notRetained(MqttMessage message, String why) {
        refusals.report(Kind.MQTT_RETAINED_LIMIT, 1, describe(message, why));
    }

    /** The topic name comes last, because a long description is cut. */
    private static String describe(MqttMessage message, String why) {
        String publisher = message.getClientId().isEmpty() ? "a producer" : "the client " + message.getClientId();
        return "of " + publisher + ": " + why + " (topic name " + message.getTopic() + ")";
    }

    @Override
    public void scanned(long bytes) {
        scanBytes.increment((double) bytes);
    }

    /** Returns the numbers that the console plots; empty until the node's first connection. */
    Optional<MqttTraffic> traffic() {
        int open = connections.get();
        return open == 0 && sum(disconnects) == 0
                ? Optional.empty()
                : Optional.of(MqttTraffic.newBuilder()
                        .setConnections(open)
                        .setPublished(sum(published))
                        .setDelivered(sum(delivered))
                        .setPublish(LatencyMetrics.counted(publishTimes))
                        .build());
    }

    private static long sum(Counter[] counters) {
        return (long) Arrays.stream(counters).mapToDouble(Counter::count).sum();
    }
}
