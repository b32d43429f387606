// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.PartitionImage;
import java.util.List;

/** The changes that the state machine leaves to the controller, because they depend on what the replicas' logs contain. */
public final class RepairWaits {

    private RepairWaits() {}

    /**
     * H9: returns the ELR members of a leaderless partition that lead only after a comparison of the logs, because they restarted without
     * proof of a graceful shutdown. The metadata lists such a member in both the ELR and the last known ELR.
     */
    public static List<Integer> toCompare(PartitionImage p) {
        return p.isr().isEmpty()
                ? p.elr().stream().filter(p.lastKnownElr()::contains).toList()
                : List.of();
    }
}
