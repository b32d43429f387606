// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.device;

import io.varve.proto.v1.MqttMessage;
import java.util.List;

/** What the cores tell a listener about one connection, in order. The first is {@link Accepted} or {@link Closed}, and the last is always {@link Closed}. */
public sealed interface ToDevice {
    /** CONNACK. */
    record Accepted(boolean sessionPresent) implements ToDevice {}

    /** The oldest unanswered publish has ended: PUBACK or PUBREC, or nothing to send for QoS 0. */
    record Published(int packetId, int qos, int reason, int bytes) implements ToDevice {}

    /** PUBCOMP. */
    record Completed(int packetId, int reason) implements ToDevice {}

    /** SUBACK, with one reason code for each subscription that was passed on. */
    record Subscribed(int packetId, List<Integer> reasons) implements ToDevice {}

    /** UNSUBACK. */
    record Unsubscribed(int packetId, List<Integer> reasons) implements ToDevice {}

    /**
     * PUBLISH. The listener computes the remaining message expiry, and ignores the message's own QoS and RETAIN flag.
     *
     * @param packetId 0 for QoS 0
     */
    record Deliver(
            int packetId,
            MqttMessage message,
            int qos,
            boolean retain,
            boolean duplicate,
            List<Integer> subscriptionIds)
            implements ToDevice {
        /** Returns the size by which the cores limit deliveries. */
        public int bytes() {
            return bytesOf(message);
        }

        public static int bytesOf(MqttMessage message) {
            return message.getSerializedSize() + 64;
        }
    }

    /** PUBREL. */
    record Release(int packetId) implements ToDevice {}

    /**
     * The cores have forgotten the connection, and its unanswered publishes get no answer. If the socket is still open, the listener reports the
     * reason code in a CONNACK or DISCONNECT and closes it.
     *
     * @param reason 0 if the socket must be closed without a packet
     */
    record Closed(int reason, String why) implements ToDevice {}
}
