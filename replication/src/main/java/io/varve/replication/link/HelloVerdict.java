// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/** A node's response to the Hello of a peer. */
public enum HelloVerdict {
    ACCEPTED,
    /** The caller belongs to another cluster. */
    OTHER_CLUSTER,
    /** The caller expected another node id, so its address for that node is wrong. */
    OTHER_NODE,
    /** The two nodes have no protocol version in common. */
    OTHER_VERSION,
    /** This node has no node epoch yet, or the caller expects another incarnation of it. Newer metadata resolves both cases. */
    OTHER_INCARNATION,
    /** This node knows a newer incarnation of the caller, or a newer connection attempt of the same incarnation. */
    STALE_CALLER
}
