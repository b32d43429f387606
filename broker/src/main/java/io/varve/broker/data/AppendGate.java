// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import org.jspecify.annotations.Nullable;

/** The state of the node's disk, as it affects appends. It is asked for every batch and must not block. <i>Thread-safe.</i> */
public interface AppendGate {
    /** How long producers should pause because the disk is nearly full; 0 if it is not. */
    int throttleMillis();

    /** One sentence that says why appends are refused with DISK_FULL; null while they are accepted. */
    @Nullable
    String refusal();
}
