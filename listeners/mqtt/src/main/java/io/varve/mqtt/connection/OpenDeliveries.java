// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.util.collection.IntObjectHashMap;
import io.varve.broker.mqtt.device.Device;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.mqtt.packet.Packet;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.device.ToDevice;
import org.jspecify.annotations.Nullable;

/** The deliveries that a client has not finished. Only the acknowledgements that are due reach the cores, so a client cannot flood them (M11). */
final class OpenDeliveries {
    private final Device device;
    private final int openMax;
    private @Nullable IntObjectHashMap<MqttMessageType> next; // the packet that is due for each id

    OpenDeliveries(Device device, int window) {
        this.openMax = 2 * window; // of this connection and of the previous one
        this.device = device;
    }

    void sent(ToDevice.Deliver delivery) {
        if (delivery.qos() > 0) {
            expect(delivery.packetId(), delivery.qos() == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC);
        }
    }

    void skipped(ToDevice.Deliver delivery) {
        if (delivery.qos() > 0) {
            finish(delivery.packetId());
        }
    }

    void released(int packetId) {
        expect(packetId, MqttMessageType.PUBCOMP);
    }

    /** Handles PUBACK, PUBREC or PUBCOMP, and returns whether PUBREL has to be sent again. */
    boolean acknowledged(Packet.Ack ack) {
        int id = ack.packetId();
        MqttMessageType due = next == null ? null : next.get(id);
        boolean received = ack.type() == MqttMessageType.PUBREC && ack.reason() < ReasonCodes.UNSPECIFIED_ERROR;
        if (received && (due == MqttMessageType.PUBREL || due == MqttMessageType.PUBCOMP)) {
            return due == MqttMessageType.PUBCOMP;
        }
        if (due != null && due != ack.type()) {
            throw DeviceRefusal.protocolError(
                    "the client sent " + ack.type() + " for the packet id " + id + ", but " + due + " was due");
        }
        if (received) { // An unknown id can belong to a delivery of the session's previous connection.
            if (due == null && next != null && next.size() >= openMax) {
                throw DeviceRefusal.protocolError(
                        "the client sent PUBREC for more than " + openMax + " packet ids at once");
            }
            expect(id, MqttMessageType.PUBREL);
            device.send(new FromDevice.Received(id));
        } else if (due != null) {
            finish(id);
        }
        return false;
    }

    private void expect(int packetId, MqttMessageType type) {
        if (next == null) {
            next = new IntObjectHashMap<>();
        }
        next.put(packetId, type);
    }

    private void finish(int packetId) {
        if (next != null) {
            next.remove(packetId);
            next = next.isEmpty() ? null : next;
        }
        device.send(new FromDevice.Done(packetId));
    }
}
