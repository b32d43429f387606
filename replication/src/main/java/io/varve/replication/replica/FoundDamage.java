// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import io.varve.replication.DamageException;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The damage that a read or the scrub has found in a running replica (P34). The replica stops if another one has all committed records.
 * Otherwise it keeps running, because a log that lacks one batch is more useful than none, and every read of that batch is refused.
 * <i>Confined to the partition loop.</i>
 */
final class FoundDamage {
    private final String partition;
    private final int nodeId;
    private @Nullable String detail;

    FoundDamage(String partition, int nodeId) {
        this.partition = partition;
        this.nodeId = nodeId;
    }

    void found(String what) {
        detail = what;
    }

    /** Throws the exception that stops the replica, if it is damaged and another complete copy is available. */
    void stopIfReplaceable(@Nullable PartitionState state, @Nullable NodeRegistry members) {
        if (detail != null && hasOtherCopy(state, members)) {
            throw new DamageException("partition " + partition + ": this replica is damaged: " + detail);
        }
    }

    /** Returns whether another member of the ISR or the ELR is on an eligible node. */
    boolean hasOtherCopy(@Nullable PartitionState state, @Nullable NodeRegistry members) {
        return state != null
                && members != null
                && Stream.concat(state.isr().stream(), state.elr().stream())
                        .anyMatch(node -> node != nodeId && members.isEligible(node));
    }

    /** Returns the description of the damage, or the given text if there is none. */
    String orElse(String otherProblem) {
        return detail == null
                ? otherProblem
                : "this replica is damaged, and no other in-sync replica is available to take over: " + detail;
    }
}
