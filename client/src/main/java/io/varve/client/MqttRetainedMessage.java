// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;
import java.util.Optional;

/**
 * A retained MQTT message, without its payload. <i>Immutable.</i>
 *
 * @param topic the MQTT topic name
 * @param clientId the publisher; empty for a record that was not published over MQTT
 */
public record MqttRetainedMessage(
        String topic,
        int qos,
        int payloadBytes,
        Optional<String> clientId,
        Instant timestamp,
        Optional<Instant> expiresAt) {}
