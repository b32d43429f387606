// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import io.varve.mqttcoordinator.device.DeviceGateway;
import io.varve.mqttcoordinator.route.Routes;
import java.util.concurrent.CompletableFuture;

/** The cluster's MQTT sessions, as one node's connections reach them. No method blocks. <i>Thread-safe.</i> */
public interface DeviceSessions extends DeviceGateway {
    /** Completes when connections may be opened; the first call creates the topics. It fails with the cause while MQTT is unavailable. */
    CompletableFuture<Void> ready();

    /** Returns the newest routes that this node knows. */
    Routes routes();

    /** Returns the largest packet that the cluster can store and deliver now. */
    int packetBytes();
}
