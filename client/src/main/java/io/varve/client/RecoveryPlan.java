// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The replicas of an offline partition, and what an unclean election of each would lose. <i>Immutable.</i>
 *
 * @param partitionEpoch the version of the partition's metadata that the plan describes
 * @param replicas the replicas, in assignment order
 * @param recommended the node whose log has the latest leader epoch and, among those, is the longest; empty if no
 *     replica is available or any replica is {@link State#SILENT} or {@link State#DAMAGED}
 */
public record RecoveryPlan(
        TopicPartition partition, int partitionEpoch, List<Replica> replicas, OptionalInt recommended) {
    public RecoveryPlan {
        replicas = List.copyOf(replicas);
    }

    /** Whether a replica can be elected. */
    public enum State {
        /** The node is alive and has described its log. */
        AVAILABLE,
        /** The node is fenced, shutting down or not registered. */
        DOWN,
        /** The node is considered alive, but did not describe its log in time. */
        SILENT,
        /** The node is alive, but cannot use its log. */
        DAMAGED,
        /** A value that this version of the client does not know. */
        UNKNOWN
    }

    /**
     * One replica of the partition.
     *
     * @param complete true if the replica is known to have every committed record, so that it can lead without data
     *     loss if its node returns with its disk
     * @param log the state of the log; present if the replica is available
     */
    public record Replica(int nodeId, State state, boolean complete, Optional<Log> log) {}

    /**
     * The state of an available replica's log.
     *
     * @param lastEpoch the leader epoch of the last batch, or 0 if the log is empty
     * @param highWatermark the high watermark that the replica last stored; later records may also have been committed
     * @param firstOffsetAtRisk the first offset from which acknowledged records may be lost if this replica is elected
     * @param knownLostRecords a lower bound on the number of committed records that are lost if this replica is elected
     */
    public record Log(
            int lastEpoch, long logEndOffset, long highWatermark, long firstOffsetAtRisk, long knownLostRecords) {}
}
