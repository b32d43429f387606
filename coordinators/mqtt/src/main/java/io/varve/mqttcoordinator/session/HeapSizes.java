// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.proto.v1.MqttMessage;

/** Estimates how much heap a client's data takes, which can be many times its size in a packet (M11). */
final class HeapSizes {
    static final int INTENT_BYTES = 256;

    /** A session without its client id, subscriptions, will and deliveries. */
    static final int SESSION_BYTES = 1_200;

    static final int ATTACHMENT_BYTES = 450;
    static final int PENDING_BYTES = 56;

    /** What a retained message takes besides {@link #ofRetained}. */
    static final int RETAINED_BYTES = 450;

    private static final int IN_FLIGHT_BYTES = 180;
    private static final int POSITION_BYTES = 64;
    private static final int CURSOR_BYTES = 250;
    private static final int MEMBER_BYTES = 250;

    private static final int MESSAGE_BYTES = 300;
    private static final int PROPERTY_BYTES = 120;
    private static final int SUBSCRIPTION_BYTES = 300;
    private static final int LEVEL_BYTES = 180;

    private HeapSizes() {}

    static int of(MqttMessage message) {
        return MESSAGE_BYTES + message.getSerializedSize() + PROPERTY_BYTES * message.getUserPropertiesCount();
    }

    /** Leaves out the fixed size of an entry, which the limit on the number of retained messages bounds. */
    static int ofRetained(MqttMessage message) {
        return message.getSerializedSize() + PROPERTY_BYTES * message.getUserPropertiesCount();
    }

    /** Estimates the parts of a session that have no count of their own, in constant time. */
    static int ofDeliveries(Session session) {
        return session.clientId.length()
                + session.writtenDelivery.size()
                + IN_FLIGHT_BYTES * session.inFlight.size()
                + POSITION_BYTES * (session.scans.size() + session.marks.size())
                + CURSOR_BYTES * session.retained.size()
                + (session.group == null ? 0 : MEMBER_BYTES * session.group.members.size());
    }

    static int ofFilter(String filter) {
        int levels = 1 + (int) filter.chars().filter(c -> c == '/').count();
        return SUBSCRIPTION_BYTES + LEVEL_BYTES * levels + 3 * filter.length();
    }
}
