// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import com.google.protobuf.ByteString;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.loop.LoopClock;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.MqttFilters;
import io.varve.proto.Release;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The topics under {@code $SYS}. The node publishes the events of clients through a session of its own, because a connection that was taken over
 * can no longer publish (M3). <i>Thread-safe.</i>
 */
final class SystemTopics {
    private static final int UNANSWERED_BYTES_MAX = 8 << 20;
    private static final int TEXT_CHARS_MAX = 1024;

    /** Where a Mosquitto bridge reports its state by default, also in its will. These are ordinary topics. */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/+/state";

    private final DeviceSessions sessions;
    private final DeviceObserver observer;
    private final LoopClock clock;
    private final long startNanos = System.nanoTime();
    private @Nullable DeviceConnection publisher; // guarded by this, like the next two
    private int unanswered;
    private int unansweredBytes;

    SystemTopics(DeviceSessions sessions, DeviceObserver observer, LoopClock clock) {
        this.clock = clock;
        this.sessions = sessions;
        this.observer = observer;
    }

    static boolean isReadOnly(String topic) {
        return topic.equals("$SYS")
                || (topic.startsWith("$SYS/") && !MqttFilters.matches(BRIDGE_STATE, topic))
                || MqttFilters.isShared(topic);
    }

    List<MqttMessage> broker() {
        return List.of(
                message("$SYS/broker/version", "varve version " + Release.VERSION)
                        .build(),
                message(
                                "$SYS/broker/uptime",
                                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " seconds")
                        .build());
    }

    void clientEvent(Caller client, String event, String why) {
        String level = client.clientId()
                .replace("%", "%25")
                .replace("/", "%2F")
                .replace("+", "%2B")
                .replace("#", "%23");
        String topic = "$SYS/clients/" + level + "/" + event;
        Route route = sessions.routes().first(topic);
        // Only the route # takes names both with and without a $, and it does not ask for events.
        if (route == null || !route.inward() || route.matches("SYS")) {
            return;
        }
        String json =
                "{\"event\":\"%s\",\"client_id\":\"%s\",\"principal\":\"%s\",\"address\":\"%s\",\"reason\":\"%s\"}"
                        .formatted(
                                event,
                                ClientText.escaped(client.clientId(), TEXT_CHARS_MAX),
                                ClientText.escaped(client.principal(), TEXT_CHARS_MAX),
                                client.origin().host(),
                                ClientText.escaped(why, TEXT_CHARS_MAX));
        publish(message(topic, json).setQos(1).setClientId("$SYS").build());
    }

    private synchronized void publish(MqttMessage message) {
        if (unansweredBytes >= UNANSWERED_BYTES_MAX) { // M11
            observer.dropped(DeviceObserver.Drop.REFUSED);
            return;
        }
        if (publisher == null) {
            publisher = sessions.open(
                    AttachConnection.newBuilder()
                            .setClientId("$SYS-" + UUID.randomUUID())
                            .setPrincipal(Caller.cluster().principal())
                            .setCleanStart(true)
                            .build(),
                    this::answered);
        }
        int bytes = Device.heapBytes(message);
        unanswered++;
        unansweredBytes += bytes;
        publisher.send(List.of(new FromDevice.Publish(1, message, 0, bytes)));
    }

    private synchronized void answered(List<ToDevice> events) {
        for (ToDevice event : events) {
            if (event instanceof ToDevice.Published answer) {
                unanswered--;
                unansweredBytes -= answer.bytes();
                if (answer.reason() != ReasonCodes.SUCCESS) {
                    observer.dropped(DeviceObserver.Drop.REFUSED);
                }
            } else if (event instanceof ToDevice.Closed) {
                publisher = null;
                unansweredBytes = 0;
                for (; unanswered > 0; unanswered--) {
                    observer.dropped(DeviceObserver.Drop.REFUSED);
                }
            }
        }
    }

    private MqttMessage.Builder message(String topic, String payload) {
        return MqttMessage.newBuilder()
                .setTopic(topic)
                .setPayload(ByteString.copyFromUtf8(payload))
                .setTimestampMs(clock.currentTimeMillis());
    }
}
