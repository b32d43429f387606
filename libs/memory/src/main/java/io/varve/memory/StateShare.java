// SPDX-License-Identifier: Apache-2.0
package io.varve.memory;

import java.util.Locale;

/** A kind of state that grows with what clients store, and that is charged to {@link StateMemory}. */
public enum StateShare {
    PARTITIONS,
    PRODUCERS,
    GROUPS,
    TRANSACTIONS,
    QUEUES,
    MQTT;

    /** The name in messages and metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
