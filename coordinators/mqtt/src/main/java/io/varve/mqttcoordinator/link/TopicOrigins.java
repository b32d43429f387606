// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The names of the routed topics, and where their records come from (M14, M15). <i>Immutable.</i>
 *
 * @param copiedBy the link of each mirror, and the empty string for a restored topic
 * @param holders the links that follow a whole cluster and are not promoted; or else {@link #DEMOTED}, if all routed topics are read-only
 */
public record TopicOrigins(Map<UUID, String> names, Map<UUID, String> copiedBy, List<String> holders) {
    public static final String DEMOTED = "*";
    public static final TopicOrigins NONE = new TopicOrigins(Map.of(), Map.of(), List.of());

    public boolean isDemoted() {
        return holders.contains(DEMOTED);
    }

    /** Returns the link that has made this cluster a standby, or the empty string. */
    public String link() {
        return holders.isEmpty() || isDemoted() ? "" : holders.get(0);
    }
}
