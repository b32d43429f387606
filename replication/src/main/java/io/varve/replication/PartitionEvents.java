// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.port.Resignation;

/**
 * The events that a partition reports to its node. It is called on the partition's loop, so an implementation must only
 * enqueue work.
 */
public interface PartitionEvents {
    /** Ignores every event. */
    PartitionEvents NONE = new PartitionEvents() {
        @Override
        public void onResigned(Partition partition, Resignation resignation) {}

        @Override
        public void onFailed(Partition partition, Throwable cause) {}
    };

    /**
     * Called when the replica can no longer lead, or can lead again. The node must forward this to the controller. The
     * call is repeated every second until the metadata reflects it.
     */
    void onResigned(Partition partition, Resignation resignation);

    /**
     * Called when the replica starts to accept appends and reads as the leader of a new epoch. Every record in its log
     * is committed or will be (P17).
     */
    default void onLeading(Partition partition, int leaderEpoch) {}

    /** Called when the replica's log has a new hole, or was opened with holes (H1). */
    default void onHoles(Partition partition) {}

    /** Called when the replica stops being the leader of this epoch. */
    default void onLeadingEnded(Partition partition, int leaderEpoch) {}

    /**
     * Called when the replica has stopped permanently, because an invariant was violated or its log is damaged. For
     * damage, the cause is a {@link DamageException}, which the node must report to the controller. Other replicas keep
     * running.
     */
    void onFailed(Partition partition, Throwable cause);
}
