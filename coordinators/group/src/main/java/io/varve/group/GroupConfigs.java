// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.util.Map;

/** What the group coordinator reads of the configs of groups and queues. It calls these methods on its loop, so they must not block. */
public interface GroupConfigs {
    /** A cluster in which no group has configs. */
    GroupConfigs NONE = new GroupConfigs() {
        @Override
        public boolean isQueue(String group) {
            return false;
        }

        @Override
        public Map<String, String> of(String group) {
            return Map.of();
        }
    };

    /** Whether the group has configs of a queue, which reserves its name for one. */
    boolean isQueue(String group);

    /** Returns the valid configs that concern the group's members, under Kafka's names. The node's settings decide the others. */
    Map<String, String> of(String group);
}
