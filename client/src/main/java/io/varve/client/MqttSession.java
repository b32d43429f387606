// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A summary of an MQTT session or of a shared subscription. <i>Immutable.</i>
 *
 * @param clientId for a shared subscription, its filter with the prefix {@code $share/GROUP/}
 * @param principal the session's owner; empty for a shared subscription
 * @param connection present while the client is connected
 * @param disconnectedAt present while the client is offline
 * @param expiry how long the session outlasts its connection
 */
public record MqttSession(
        String clientId,
        State state,
        String principal,
        Optional<Connection> connection,
        Optional<Instant> disconnectedAt,
        Duration expiry,
        int subscriptions,
        Backlog backlog) {
    /** Whether a session has a connection. */
    public enum State {
        CONNECTED,
        OFFLINE,
        /** A shared subscription, which has members instead of a connection. */
        SHARED,
        /** A state that this version of the client does not know. */
        UNKNOWN
    }

    /**
     * Where a client is connected.
     *
     * @param address the client's address; empty while its node has no contact with the session's coordinator
     */
    public record Connection(int nodeId, String address) {}

    /**
     * The numbers of undelivered messages.
     *
     * @param inFlight those that were sent and are not acknowledged
     * @param pending those that wait to be sent
     * @param hasMore whether further ones wait in the log, which are not counted until the client catches up
     */
    public record Backlog(int inFlight, int pending, boolean hasMore) {}
}
