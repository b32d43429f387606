// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.check.MqttConnection;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.Network;
import io.varve.simulation.engine.StreamHandler;
import io.varve.simulation.engine.StreamKind;
import java.util.List;
import java.util.function.Consumer;

/** A device's end of one connection. Packets are not encoded, and the dial carries the CONNECT. */
public final class DeviceSocket implements StreamHandler {
    /** The packets of one write of a device; none for PINGREQ. */
    public record Upstream(List<FromDevice> packets) {}

    /** The packets of one write of a node. */
    public record Downstream(List<ToDevice> packets) {}

    final MqttConnection connection;
    final NetStream stream;
    boolean isAccepted;

    private final MqttChecks checks;
    private final Consumer<List<ToDevice>> device;
    private boolean isOpen = true;

    DeviceSocket(
            Network network,
            int from,
            int to,
            MqttConnection connection,
            MqttChecks checks,
            Consumer<List<ToDevice>> device) {
        this.connection = connection;
        this.checks = checks;
        this.device = device;
        this.stream = network.dial(from, to, StreamKind.MQTT, connection, this);
    }

    boolean isOpen() {
        return isOpen;
    }

    void send(List<FromDevice> packets) {
        if (isOpen) {
            packets.forEach(packet -> checks.sending(connection, packet));
            stream.send(new Upstream(packets));
        }
    }

    /** The device stops using the connection. The node does not notice that until the stream closes. */
    void abandon() {
        isOpen = false;
        checks.ended(connection);
    }

    @Override
    public void onMessage(Object payload) {
        if (isOpen) {
            device.accept(((Downstream) payload).packets());
        }
    }

    @Override
    public void onClosed(Closed why) {
        abandon();
    }
}
