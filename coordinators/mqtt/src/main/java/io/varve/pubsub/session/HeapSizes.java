// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.session;

import io.varve.proto.v1.MqttMessage;

/** Estimates how much heap a client's data takes, which can be many times its size in a packet (M11). */
final class HeapSizes {
    private static final int MESSAGE_BYTES = 300;
    private static final int PROPERTY_BYTES = 120;
    private static final int SUBSCRIPTION_BYTES = 300;
    private static final int LEVEL_BYTES = 180;

    private HeapSizes() {}

    static int of(MqttMessage message) {
        return MESSAGE_BYTES + message.getSerializedSize() + PROPERTY_BYTES * message.getUserPropertiesCount();
    }

    static int ofFilter(String filter) {
        int levels = 1 + (int) filter.chars().filter(c -> c == '/').count();
        return SUBSCRIPTION_BYTES + LEVEL_BYTES * levels + 3 * filter.length();
    }
}
