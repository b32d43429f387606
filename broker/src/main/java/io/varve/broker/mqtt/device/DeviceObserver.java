// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

/** Receives the events of a node's MQTT connections, for its metrics. Methods run on event loops and must not block. <i>Thread-safe.</i> */
public interface DeviceObserver {
    DeviceObserver NONE = new DeviceObserver() {};

    /** Why a connection ended or was refused. */
    enum Disconnect {
        NORMAL,
        CONNECTION_LOST,
        TIMEOUT,
        TAKEN_OVER,
        PROTOCOL_ERROR,
        NOT_AUTHORIZED,
        LIMIT,
        SLOW_SUBSCRIBER,
        UNAVAILABLE,
        ADMINISTRATIVE,
        SHUTDOWN
    }

    /** Why a listener did not pass a message on (M11). */
    enum Drop {
        /** An ACL denied a publish or a delivery. */
        NOT_AUTHORIZED,
        /** A delivery exceeded the client's Maximum Packet Size. */
        TOO_LARGE,
        /** A publish was refused for another reason, such as a missing route. */
        REFUSED
    }

    /** A socket was accepted. Exactly one {@link #closed} follows. */
    default void opened() {}

    default void closed(Disconnect reason) {}

    /** A client's publish was committed, this long after it arrived. */
    default void published(int qos, long nanos) {}

    default void delivered(int qos) {}

    default void dropped(Drop reason) {}

    /** A SUBACK has refused this many subscriptions, for any reason. */
    default void subscriptionsRefused(int count, String clientId, String why) {}

    /** A connection was refused or ended at a limit. The client is named by its id or, before it has one, by its address. */
    default void limitReached(String client, DeviceRefusal refusal) {}
}
