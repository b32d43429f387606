// SPDX-License-Identifier: Apache-2.0
package io.varve.it.load;

import io.varve.it.mqtt.Device;
import io.varve.testkit.VarveServer;
import java.net.URI;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** MQTT traffic to look at: the client {@code thermometer} keeps publishing, and receives its own messages. */
public final class Sensor implements AutoCloseable {
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    private final Device device;

    public Sensor(VarveServer nodes) {
        device = connect(nodes, "thermometer");
        device.subscribe("sensors/#");
        var unused = clock.scheduleWithFixedDelay(this::measure, 0, 250, TimeUnit.MILLISECONDS);
    }

    public static Device connect(VarveServer nodes, String clientId) {
        return Device.connect(
                Device.at(URI.create("mqtt://" + nodes.mqttAddress()).getPort(), clientId));
    }

    private void measure() {
        device.publish("sensors/kitchen", "21.5");
        try {
            device.receive();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        clock.shutdown();
        try {
            clock.awaitTermination(30, TimeUnit.SECONDS); // The publish in flight ends before the connection does.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        device.close();
    }
}
