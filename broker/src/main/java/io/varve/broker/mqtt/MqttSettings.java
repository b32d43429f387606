// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import io.varve.broker.mqtt.device.DeviceLimits;
import io.varve.mqttcoordinator.link.MqttLimits;

/**
 * A node's {@code mqtt.*} settings. <i>Immutable.</i>
 *
 * @param statePartitions the number of shards, if this node creates {@code __mqtt_state}
 */
public record MqttSettings(int statePartitions, DeviceLimits devices, MqttLimits cores) {
    public static final MqttSettings DEFAULT = new MqttSettings(16, DeviceLimits.DEFAULT, MqttLimits.DEFAULT);
}
