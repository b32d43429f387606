// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** The current role of a replica. */
public enum Role {
    /** The partition has no leader, or no metadata has arrived yet. */
    IDLE,
    /** The replica is the new leader, and waits until its log is reopened or truncated and its producer state is replayed. */
    STARTING,
    LEADING,
    /** The replica has given up its leadership after a failure of its log. */
    RESIGNED,
    /** A violated invariant or a damaged log has stopped the replica. */
    FAILED,
    CLOSED,
    /** Another node is the leader. */
    FOLLOWING,
    /** The replica is a follower, and is truncating its log to a prefix of the leader's. */
    TRUNCATING,
    /** The leader has learned of a higher epoch from a follower. It serves neither appends nor reads until the metadata arrives. */
    DEPOSED
}
