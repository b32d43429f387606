// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** Whether a node leads partitions and receives new replicas. See {@link AdminPlacement#setDuty}. */
public enum NodeDuty {
    /** Normal operation: the node leads partitions and receives new replicas. */
    ALL,
    /**
     * Leadership moves to other nodes where possible, for example before maintenance. This ends when the node restarts.
     */
    FOLLOW,
    /**
     * The node is being decommissioned: leadership moves to other nodes where possible, and the node receives no new
     * replicas. This lasts until another duty is set.
     */
    LEAVE
}
