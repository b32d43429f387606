// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.Map;

/**
 * Every running member of the ISR and the ELR, and so every later clean leader, has a log start offset at or above each acknowledged trim. An unclean
 * election ends the promise for the trims before it.
 */
final class TrimsStay extends Invariant {
    private final Map<LogId, Long> acknowledged = new HashMap<>();

    TrimsStay(Evidence evidence) {
        super("I45", evidence);
    }

    @Override
    void trimmed(PartitionTruth partition, int leaderEpoch, long logStartOffset) {
        if (leaderEpoch >= partition.uncleanEpoch()) {
            acknowledged.merge(partition.id, logStartOffset, Math::max);
            checkAll(partition);
        }
    }

    @Override
    void forgiven(PartitionTruth partition) {
        acknowledged.remove(partition.id);
    }

    @Override
    void changed(PartitionTruth partition, MetadataImage now) {
        checkAll(partition);
    }

    @Override
    void touched(ReplicaMirror replica, ReplicaView view) {
        check(replica, view);
    }

    private void checkAll(PartitionTruth partition) {
        for (ReplicaMirror replica : partition.replicas.values()) {
            ReplicaView view = evidence.sound(replica);
            if (view != null && !view.isTruncating()) {
                check(replica, view);
            }
        }
    }

    private void check(ReplicaMirror replica, ReplicaView view) {
        PartitionTruth partition = replica.partition;
        long trimmed = acknowledged.getOrDefault(partition.id, 0L);
        if (view.logStartOffset() < trimmed
                && !partition.deleted
                && partition.isMember(replica.node)
                && evidence.isCurrent(replica.node)) {
            fail(
                    partition.id,
                    "node " + replica.node + " may be elected, and its log starts at " + view.logStartOffset()
                            + " although a trim to " + trimmed + " was acknowledged");
        }
    }
}
