// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import java.util.List;

/**
 * The limits of one node's MQTT connections. <i>Immutable.</i>
 *
 * @param connections the most connections of all listeners together
 * @param packetBytes the largest packet that a client may send
 * @param inFlight the most unacknowledged messages of one connection, in each direction
 * @param topicAliases the most aliases of one connection, in each direction
 * @param keepAliveSeconds the longest keep-alive; 0 for no limit
 * @param sessionExpirySeconds the longest session expiry, which is also that of a persistent MQTT 3.1.1 session
 * @param origins the origins of the web pages that may open a WebSocket, besides those on loopback
 */
public record DeviceLimits(
        int connections,
        int packetBytes,
        int inFlight,
        int topicAliases,
        int keepAliveSeconds,
        long sessionExpirySeconds,
        List<String> origins) {
    /** The limits for a heap of 256 MiB. */
    public static final DeviceLimits DEFAULT = new DeviceLimits(20_000, 2_000_000, 64, 16, 0, 7 * 24 * 3600, List.of());
}
