// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The replication state of a partition, as seen by its leader. <i>Immutable.</i>
 *
 * @param partition the partition's metadata
 * @param topicId the topic id, a UUID in Kafka's text format
 * @param durability {@code flushed} if acknowledged records are on disk, or {@code written} if they are in the page
 *     cache
 * @param leader the leader's state; empty if there is no leader or it could not be reached
 * @param replicas the replicas, with the preferred leader first; without the leader's state they reflect only the
 *     metadata
 * @param error the reason why the leader's state is missing
 */
public record ReplicationDescription(
        PartitionListing partition,
        String topicId,
        String durability,
        Optional<LeaderView> leader,
        List<Replica> replicas,
        Optional<VarveException> error) {
    public ReplicationDescription {
        replicas = List.copyOf(replicas);
    }

    /**
     * The state of the leader's log.
     *
     * @param nodeId the id of the node that reported this state
     * @param leaderEpoch the epoch in which the node leads
     * @param sizeBytes the size of the log
     * @param status {@code ok}, or the reason why the partition is not healthy
     * @param epochs the leader epochs that still have records in the log, oldest first
     */
    public record LeaderView(
            int nodeId,
            int leaderEpoch,
            PartitionDescription.Offsets offsets,
            long sizeBytes,
            String status,
            List<EpochStart> epochs) {
        public LeaderView {
            epochs = List.copyOf(epochs);
        }
    }

    /**
     * The start of a leader epoch in the log.
     *
     * @param startOffset the offset of the epoch's first record
     */
    public record EpochStart(int leaderEpoch, long startOffset) {}

    /**
     * The state of one replica, which may be the leader.
     *
     * @param inSync true if the replica is in the ISR
     * @param eligible true if it is an eligible leader replica (ELR): it has left the ISR but has every committed
     *     record
     * @param fenced true if its node is fenced or shutting down
     */
    public record Replica(
            int nodeId, boolean inSync, boolean eligible, boolean fenced, Session session, Progress progress) {}

    /**
     * The progress of a replica, as known to the leader. Unknown values are empty.
     *
     * @param logEndOffset the replica's log end offset (exclusive)
     * @param flushedEndOffset the offset after the last record that the replica has flushed to disk
     * @param lagRecords the number of records by which the replica lags behind the leader's log end offset
     * @param lagBytes the lag in bytes, estimated from the average record size
     * @param lagTime how long the replica has been lagging; zero if it is caught up
     * @param caughtUp the time since the replica was last caught up with the leader
     * @param inFlightBytes the bytes that the leader has sent and the replica has not acknowledged
     */
    public record Progress(
            OptionalLong logEndOffset,
            OptionalLong flushedEndOffset,
            OptionalLong lagRecords,
            OptionalLong lagBytes,
            Optional<Duration> lagTime,
            Optional<Duration> caughtUp,
            long inFlightBytes) {}

    /** The state of the leader's replication session with a replica. */
    public enum Session {
        /** The replica is the leader. */
        LEADER,
        /** The leader is determining where the follower's log ends. */
        PROBE,
        /** The leader has told the follower where to truncate its log. */
        TRUNCATING,
        /** The follower is far behind and receives the missing records separately from the live traffic. */
        CATCH_UP,
        /** The follower receives each record as it is appended. */
        STREAM,
        /** The leader did not report a state that this version of the client knows. */
        UNKNOWN
    }
}
