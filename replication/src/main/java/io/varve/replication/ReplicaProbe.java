// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.replica.Replica;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;

/**
 * Observes the actions of a node's replicas as they happen, so that the simulator can check them. A production node
 * observes nothing. Every event except {@link #startDecided} is reported on the partition's loop. An implementation
 * must not modify what it observes.
 */
public interface ReplicaProbe {
    ReplicaProbe NONE = new ReplicaProbe() {};

    /** Returns a probe that observes nothing, and gives leaders these limits. */
    static ReplicaProbe of(LeaderSettings settings) {
        return new ReplicaProbe() {
            @Override
            public LeaderSettings leaderSettings() {
                return settings;
            }
        };
    }

    /** Returns the leader's limits. The simulator lowers them so that they are reached often. */
    default LeaderSettings leaderSettings() {
        return LeaderSettings.DEFAULT;
    }

    /** Called first, when the replica is opened. The probe may only read the replica. */
    default void opened(Partition partition, Replica replica) {}

    /** Called when the replica is closed and serves no more reads or writes. */
    default void closed(Partition partition) {}

    /** Called when a message to a follower was refused because the queue is full. */
    default void busy() {}

    /** Called when a session that waited for push credit gets its turn (P58). */
    default void waitedForCredit() {}

    /** Called at the end of a turn that had an event for this partition. */
    default void turnEnded(Partition partition) {}

    /** Called before a batch is staged. {@link #staged} follows if the log accepts it. */
    default void staging(LogId id, Chunk chunk) {}

    default void staged(LogId id) {}

    /**
     * Called when the log is about to be truncated to {@code endOffset}, or has failed there. From now on, the records
     * above it may or may not be on disk.
     */
    default void cutting(LogId id, long endOffset) {}

    /** Called when the log has been truncated to {@code endOffset}. */
    default void cut(LogId id, long endOffset) {}

    /** Called when the log has been reset: it is empty and continues at {@code offset}. */
    default void begunAnew(LogId id, long offset) {}

    /** Called when this node, as the leader, decides to delete the records below {@code offset} (P37). */
    default void startDecided(LogId id, long offset) {}

    /** Called when a failed log has been recovered. */
    default void reopened(LogId id) {}
}
