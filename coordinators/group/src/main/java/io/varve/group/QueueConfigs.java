// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import java.util.Optional;

/** What the group coordinator reads of the configs of queues. It calls these methods on its loop, so they must not block. */
public interface QueueConfigs {
    /** A cluster in which no group has configs. */
    QueueConfigs NONE = new QueueConfigs() {
        @Override
        public boolean has(String group) {
            return false;
        }

        @Override
        public Optional<Timing> timing(String group) {
            return Optional.empty();
        }
    };

    /** The timing of a share group's members. <i>Immutable.</i> */
    record Timing(int sessionMillis, int heartbeatMillis, int assignmentIntervalMillis) {}

    /** Whether the group has configs, which reserves its name for a queue. */
    boolean has(String group);

    /** Returns empty if the group's configs leave the timing to the node's settings. */
    Optional<Timing> timing(String group);
}
