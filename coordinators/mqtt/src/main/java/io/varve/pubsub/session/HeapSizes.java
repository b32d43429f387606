// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.session;

import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.v1.MqttMessage;

/** Estimates how much heap a client's data takes, which can be many times its size in a packet (M11). */
final class HeapSizes {
    static final int INTENT_BYTES = 256;

    private static final int MESSAGE_BYTES = 300;
    private static final int PROPERTY_BYTES = 120;
    private static final int SUBSCRIPTION_BYTES = 300;
    private static final int LEVEL_BYTES = 180;

    private HeapSizes() {}

    static int of(MqttMessage message) {
        return MESSAGE_BYTES + message.getSerializedSize() + PROPERTY_BYTES * message.getUserPropertiesCount();
    }

    /** Leaves out the fixed size of an entry, which the limit on the number of retained messages bounds. */
    static int ofRetained(LoggedMessage logged) {
        return logged.getSerializedSize() + PROPERTY_BYTES * logged.getMessage().getUserPropertiesCount();
    }

    static int ofFilter(String filter) {
        int levels = 1 + (int) filter.chars().filter(c -> c == '/').count();
        return SUBSCRIPTION_BYTES + LEVEL_BYTES * levels + 3 * filter.length();
    }
}
