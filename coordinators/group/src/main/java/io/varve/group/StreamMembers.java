// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.util.UUID;

/** Identifies the group members that nodes run for {@code Consume} streams. */
public final class StreamMembers {
    public static final String EVICTION_REMEDY =
            "acknowledge each record, lower max_unacked_records (to 1 for a very slow handler), or raise ack_timeout_ms";

    private static final String ID_PREFIX = "stream:";

    private StreamMembers() {}

    public static String memberId(UUID unique) {
        return ID_PREFIX + unique;
    }

    public static boolean isStream(String memberId) {
        return memberId.startsWith(ID_PREFIX);
    }
}
