// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The metadata and health of a partition. <i>Immutable.</i>
 *
 * @param leader the node id of the leader, or 0 if there is none
 * @param leaderEpoch the leader epoch, which increases with every leader election
 * @param partitionEpoch the partition epoch, which increases with every change of the leader or the ISR
 * @param minInsyncReplicas the minimum ISR size for writes with {@link Acks#ALL}
 * @param status the most severe status that applies
 */
public record PartitionListing(
        TopicPartition partition,
        int leader,
        int leaderEpoch,
        int partitionEpoch,
        PartitionDescription.ReplicaSets replicaSets,
        int minInsyncReplicas,
        Status status) {

    /** The health of a partition. */
    public enum Status {
        /** The partition has a leader, and all replicas are in the ISR. */
        OK,
        /** At least one replica is outside the ISR. */
        UNDER_REPLICATED,
        /** The ISR is smaller than {@code min.insync.replicas}, so writes with {@link Acks#ALL} are rejected. */
        UNDER_MIN_ISR,
        /** The partition has no leader and can be neither read nor written. */
        OFFLINE,
        /** A value that this version of the client does not know. */
        UNKNOWN
    }
}
