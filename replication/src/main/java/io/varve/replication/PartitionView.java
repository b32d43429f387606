// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.leader.FollowerView;
import io.varve.replication.leader.RejoinWait;
import java.util.List;

/**
 * A consistent snapshot of a replica's state. <i>Immutable.</i>
 *
 * @param isr the ISR according to the metadata; empty unless this replica leads
 * @param followers the progress of each follower; empty unless this replica leads
 * @param takenNanos the time of the snapshot, on the clock of {@link FollowerView#lastCaughtUpNanos}
 */
public record PartitionView(
        PartitionStatus status,
        List<Integer> isr,
        List<FollowerView> followers,
        List<RejoinWait> rejoinWaits,
        long takenNanos) {
    public PartitionView {
        isr = List.copyOf(isr);
        followers = List.copyOf(followers);
        rejoinWaits = List.copyOf(rejoinWaits);
    }
}
