// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

/**
 * The controller's response to an accepted heartbeat.
 *
 * @param controllerEpoch the node ignores a response whose epoch is below the highest that it has seen
 * @param mayStop whether a node that wants to shut down leads nothing that another node could lead, and all live nodes know that
 * @param fencedIndex no later entry has fenced this registration, as far as the controller knows. A node that has not applied this index may act on
 *     a stale leadership, so the response does not renew its lease (P32)
 * @param refusedPartitionBytes the largest growth that the node's limit for partitions has refused since its previous heartbeat, or 0
 */
public record HeartbeatReply(
        long controllerEpoch, boolean fenced, boolean mayStop, long fencedIndex, long refusedPartitionBytes) {}
