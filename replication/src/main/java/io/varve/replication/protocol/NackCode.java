// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/** Why a follower rejected a leader's message. A rejection is always explicit (P11). */
public enum NackCode {
    /** The append begins above the follower's log end offset. */
    GAP,
    /** The follower's log has another epoch, or another batch boundary, than the append expects. */
    EPOCH_MISMATCH,
    /** The follower has no such open session. The leader opens a new one. */
    UNKNOWN_SESSION,
    /** The message's leader epoch is stale. The Nack has the follower's epoch, and the leader steps down and waits for the metadata (P2). */
    FENCED,
    /** The follower does not have the metadata of that epoch yet, and never adopts an epoch from a peer (P2). The leader retries. */
    UNKNOWN_EPOCH,
    /** The node has no such replica, even after it has waited for its metadata. */
    UNKNOWN_REPLICA,
    /** The message was addressed to another incarnation of this node (P7). */
    STALE_INCARNATION,
    /** A queue is full. The leader retries later. */
    BUSY,
    /** A batch is corrupt, or the batch headers are inconsistent (P12). The leader verifies its own copy (P34). */
    CORRUPT,
    /** The follower's disk is full, or its log or replica has failed. */
    STORAGE_ERROR
}
