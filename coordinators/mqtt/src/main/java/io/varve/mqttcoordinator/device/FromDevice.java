// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.device;

import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.List;

/** What a listener reports about one connection after its CONNECT, in the order of the packets. It has checked their syntax. */
public sealed interface FromDevice {
    /**
     * PUBLISH, with its alias resolved, and with its client id and timestamp set. Each is answered by one {@link ToDevice.Published}, in order.
     *
     * @param packetId 0 for QoS 0
     * @param refusal 0, or the reason code with which the listener refuses it; it is then only answered in its turn (M1)
     * @param bytes what the listener has reserved for it, which the answer repeats
     */
    record Publish(int packetId, MqttMessage message, int refusal, int bytes) implements FromDevice {}

    /** PUBACK, PUBCOMP, or PUBREC with a failure; also a delivery of QoS 1 or 2 that the listener did not send (ACLs, packet size). */
    record Done(int packetId) implements FromDevice {}

    /** PUBREC with a reason code of success. */
    record Received(int packetId) implements FromDevice {}

    /** PUBREL. */
    record Release(int packetId) implements FromDevice {}

    /** SUBSCRIBE, without the filters that the listener refuses. The list may be empty. */
    record Subscribe(int packetId, List<MqttSubscription> subscriptions) implements FromDevice {}

    /** UNSUBSCRIBE. */
    record Unsubscribe(int packetId, List<String> filters) implements FromDevice {}

    /** QoS 0 deliveries have been written to the socket or dropped. The sum of their {@link ToDevice.Deliver#bytes} is credit for more. */
    record Written(long bytes) implements FromDevice {}

    /**
     * The connection has ended; nothing follows. It is not needed after {@link ToDevice.Closed}.
     *
     * @param normal whether the client sent DISCONNECT with reason code 0, which discards its will
     * @param expirySeconds the session expiry interval of the DISCONNECT, or -1
     * @param why for operators, such as "the keep-alive of 60 s expired"
     */
    record Close(boolean normal, long expirySeconds, String why) implements FromDevice {}
}
