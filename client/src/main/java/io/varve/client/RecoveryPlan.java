// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The replicas of a partition without a leader, and what the election of each would lose. <i>Immutable.</i>
 *
 * @param partitionEpoch the version of the partition's metadata that the plan describes
 * @param replicas in the order of the assignment
 * @param recommended the node with the latest epoch, then the longest log; empty if no replica is available, or while one is silent
 */
public record RecoveryPlan(
        TopicPartition partition, int partitionEpoch, List<Replica> replicas, OptionalInt recommended) {
    public RecoveryPlan {
        replicas = List.copyOf(replicas);
    }

    /** Whether a replica can be elected. */
    public enum State {
        /** Its node is alive and has described the log. */
        AVAILABLE,
        /** Its node is fenced, shutting down or not registered. */
        DOWN,
        /** Its node counts as alive, but did not describe the log in time. */
        SILENT,
        /** Its node is alive, but cannot use the log. */
        DAMAGED,
        /** A state that this release of the client does not know. */
        UNKNOWN
    }

    /**
     * @param complete whether it is known to have every committed record; if its node returns with its disk, it leads without a loss
     * @param log present if the replica is available
     */
    public record Replica(int nodeId, State state, boolean complete, Optional<Log> log) {}

    /**
     * @param lastEpoch the leader epoch of the last batch; 0 for an empty log
     * @param highWatermark as the replica stored it last; later records may have been committed too
     * @param firstOffsetAtRisk if this replica leads, acknowledged records from this offset on may be lost
     * @param knownLostRecords if this replica leads, at least this many committed records are lost
     */
    public record Log(
            int lastEpoch, long logEndOffset, long highWatermark, long firstOffsetAtRisk, long knownLostRecords) {}
}
