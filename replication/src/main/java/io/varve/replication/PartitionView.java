// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.leader.FollowerView;
import io.varve.replication.leader.RejoinWait;
import java.util.List;

/**
 * A consistent snapshot of a replica's state. <i>Immutable.</i>
 *
 * @param writtenEndOffset the end of the records that this replica has written, flushed or not (exclusive)
 * @param isr the ISR according to the metadata; empty unless this replica leads
 * @param maximalIsr the union of the ISR and the members of the pending proposal (P22)
 * @param followers the progress of each follower; empty unless this replica leads
 * @param takenNanos the time of the snapshot, on the clock of {@link FollowerView#lastCaughtUpNanos}
 */
public record PartitionView(
        PartitionStatus status,
        long writtenEndOffset,
        List<Integer> isr,
        List<Integer> maximalIsr,
        List<FollowerView> followers,
        List<RejoinWait> rejoinWaits,
        long takenNanos) {
    public PartitionView {
        isr = List.copyOf(isr);
        maximalIsr = List.copyOf(maximalIsr);
        followers = List.copyOf(followers);
        rejoinWaits = List.copyOf(rejoinWaits);
    }
}
