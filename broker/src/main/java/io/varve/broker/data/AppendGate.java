// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import org.jspecify.annotations.Nullable;

/**
 * Tells the append path whether the node's disk can accept more records. The node implements this interface. Its
 * methods are called for every batch, on any thread, and must not block. <i>Thread-safe.</i>
 */
public interface AppendGate {
    /** Returns how many milliseconds producers should pause because the disk is nearly full, or 0 if it is not. */
    int throttleMillis();

    /** Returns whether throttling has begun or is about to. Partitions that a queue holds then refuse appends, so that it spares the others (Q32). */
    default boolean isNearlyFull() {
        return throttleMillis() > 0;
    }

    /** Returns the message with which appends are rejected as DISK_FULL, or null while appends are accepted. */
    @Nullable
    String refusal();
}
