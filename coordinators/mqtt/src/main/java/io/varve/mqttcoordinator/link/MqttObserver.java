// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.proto.v1.MqttMessage;

/** Receives what the cores count (M11), on any of their loops. */
public interface MqttObserver {
    MqttObserver NONE = new MqttObserver() {};

    /** Why a message did not reach the log, a subscriber or the retained messages. */
    enum Drop {
        /** A QoS 0 publish could not be appended at the first attempt. */
        UNAVAILABLE,
        /** A QoS 0 message was skipped because its subscriber's socket stayed full. */
        SLOW_SUBSCRIBER,
        /** The message expiry interval passed before the first delivery. */
        EXPIRED,
        /** Retention, compaction or the deletion of a topic or route removed a record before its delivery. */
        RETENTION,
        /** A record of an outward route has no valid topic name, is too large, or cannot be read. */
        INVALID_RECORD,
        /** A message was delivered but not retained, because of a limit. */
        RETAINED_LIMIT,
        /** A will had no route, or its topic refused it. */
        WILL_REFUSED
    }

    default void dropped(Drop reason, long messages) {}

    /** A publish was refused at a limit. */
    default void publishRefused(MqttMessage message, String why) {}

    /** A retained message has met a limit. It was refused, or it was delivered without being retained. */
    default void notRetained(MqttMessage message, String why) {}

    /** A dispatcher has examined records for a session with a long backlog. */
    default void scanned(long bytes) {}
}
