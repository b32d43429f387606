// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import static java.util.Objects.requireNonNull;

import io.netty.handler.codec.mqtt.MqttMessageType;
import io.varve.broker.mqtt.device.Device;
import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.mqtt.packet.Packet;
import io.varve.mqtt.packet.PacketWriter;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.v1.MqttMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The publishes of one client: their aliases, their flow control and their answers. */
final class InboundPublishes {
    private final Turns turns;
    private final DeviceLimits limits;
    private final Device device;
    private final PacketWriter writer;
    private final Outbox outbox;
    private @Nullable Map<Integer, String> aliases;
    private @Nullable Deque<Long> arrivalNanos; // of the unanswered publishes
    private int aliasBytes;
    private int unacknowledged;
    private int releases;
    private long throttledUntilNanos;

    InboundPublishes(Turns turns, DeviceLimits limits, Device device, PacketWriter writer, Outbox outbox) {
        this.turns = turns;
        this.limits = limits;
        this.device = device;
        this.writer = writer;
        this.outbox = outbox;
    }

    /**
     * Whether the next PUBLISH may be read. A full window pauses a client of MQTT 5 too: several libraries ignore the Receive Maximum, which
     * goes unnoticed with brokers that acknowledge from memory.
     */
    boolean admits(int qos) {
        if (qos > 0 && unacknowledged >= limits.inFlight()) {
            return false;
        }
        if (throttledUntilNanos != 0 && throttledUntilNanos <= turns.nanos) {
            chargeQuota(0); // A large debt takes several waits.
        }
        return turns.reached(throttledUntilNanos) && device.hasRoom();
    }

    boolean admitsRelease() {
        return releases < limits.inFlight();
    }

    int aliasBytes() {
        return aliasBytes;
    }

    void publish(Packet.Publish publish, int packetBytes) {
        MqttMessage.Builder message = publish.message();
        if (publish.alias() != 0) {
            message.setTopic(resolve(publish.alias(), message.getTopic()));
        }
        if (arrivalNanos == null) {
            arrivalNanos = new ArrayDeque<>();
        }
        arrivalNanos.add(turns.nanos);
        unacknowledged += message.getQos() > 0 ? 1 : 0;
        device.publish(
                publish.packetId(),
                message.setClientId(device.clientId())
                        .setTimestampMs(turns.wallMillis)
                        .build());
        chargeQuota(packetBytes);
    }

    /** Accounts for an answer, also after the connection's end. */
    void settle(ToDevice.Published answer) {
        Deque<Long> arrivals = requireNonNull(arrivalNanos);
        device.published(answer, turns.nanos - arrivals.remove());
        arrivalNanos = arrivals.isEmpty() ? null : arrivals;
        unacknowledged -= answer.qos() > 0 ? 1 : 0;
    }

    void acknowledge(ToDevice.Published answer) {
        int reason = answer.reason();
        String why = switch (reason) {
            case ReasonCodes.SUCCESS -> "";
            case ReasonCodes.NOT_AUTHORIZED ->
                "the client may not publish to this topic: it is read-only, or no ACL allows it";
            case ReasonCodes.TOPIC_NAME_INVALID -> "no route takes publishes to this topic: see varve mqtt route list";
            case ReasonCodes.QUOTA_EXCEEDED -> "the message would exceed a limit, which varve why mqtt names";
            default -> "the message could not be stored";
        };
        if (reason != ReasonCodes.SUCCESS && !writer.isV5() && answer.qos() > 0) {
            throw new DeviceRefusal(reason, why); // M1: MQTT 3 has no negative acknowledgement.
        }
        if (answer.qos() > 0) {
            writer.acknowledge(
                    outbox.buffer(),
                    answer.qos() == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC,
                    answer.packetId(),
                    reason == ReasonCodes.SERVER_BUSY ? ReasonCodes.UNSPECIFIED_ERROR : reason,
                    why);
        }
    }

    void release(int packetId) {
        releases++;
        device.send(new FromDevice.Release(packetId));
    }

    void completed(ToDevice.Completed answer) {
        releases--;
        writer.acknowledge(outbox.buffer(), MqttMessageType.PUBCOMP, answer.packetId(), answer.reason(), "");
    }

    private void chargeQuota(int bytes) {
        int millis = device.produced(bytes);
        throttledUntilNanos = millis == 0 ? 0 : turns.nanos + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private String resolve(int alias, String topic) {
        if (alias > limits.topicAliases()) {
            throw new DeviceRefusal(
                    DeviceRefusal.TOPIC_ALIAS_INVALID,
                    "the topic alias is " + alias + ", and the limit is " + limits.topicAliases());
        }
        if (aliases == null) {
            aliases = new HashMap<>(2);
        }
        String known = aliases.getOrDefault(alias, "");
        if (!topic.isEmpty()) {
            aliases.put(alias, topic);
            aliasBytes += topic.length() - known.length();
            return topic;
        }
        if (known.isEmpty()) {
            throw DeviceRefusal.protocolError("the topic alias " + alias + " has not been set on this connection");
        }
        return known;
    }
}
