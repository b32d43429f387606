// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

/** The faults that last while liveness is checked. Saved schedules name them by their ordinals. */
public enum StallKind {
    /** No flush of the storage directory ends. */
    DATA_DISK,
    /** No flush of the metadata log ends. */
    METADATA_DISK,
    BOTH_DISKS,
    /** The connections that other nodes open to the node carry nothing. Raft works. */
    PEER_PORT_IN,
    /** The connections that the node opens to other nodes carry nothing. Raft works. */
    PEER_PORT_OUT,
    PEER_PORT,
    RAFT_PORT,
    /** Heartbeats pass between the node and its peers, and batches do not. */
    LARGE_MESSAGES,
    /** Neither batches nor the entries of the metadata log pass. */
    LARGE_MESSAGES_AND_ENTRIES,
    LINK,
    ONE_WAY_LINK,
    /** Only clients reach the node. */
    ISOLATION,
    STUCK_LOOP,
    /** Both disks of every node hang. */
    ALL_DISKS,
    /** The flushes and the replication loops of every node take up to seconds. */
    ALL_SLOW;

    public static StallKind of(Fault fault) {
        return values()[(int) fault.amount()];
    }

    /** Returns whether L18 applies instead of L17. */
    public boolean affectsAll() {
        return this == ALL_DISKS || this == ALL_SLOW;
    }

    public boolean affectsLink() {
        return this == LINK || this == ONE_WAY_LINK;
    }

    /** Returns whether the fault has no effect on an observer. */
    public boolean affectsOnlyRaft() {
        return this == METADATA_DISK || this == RAFT_PORT;
    }

    /** Returns whether the node's heartbeats may not reach a controller on another node. */
    public boolean mayStopHeartbeats() {
        return affectsLink() || this == PEER_PORT_OUT || this == PEER_PORT || this == ISOLATION || this == STUCK_LOOP;
    }
}
