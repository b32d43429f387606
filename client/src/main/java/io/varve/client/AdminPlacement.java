// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Administrative operations for reassigning replicas and decommissioning nodes. Obtain an instance from
 * {@link Admin#placement}. Producers and consumers keep working during a reassignment. {@link Admin} describes
 * failures, retries and threads. <i>Thread-safe.</i>
 */
public interface AdminPlacement {
    /** Starts reassignments without a throttle. See {@link #move(Map, long)}. */
    default CompletableFuture<List<ItemResult<TopicPartition>>> move(Map<TopicPartition, List<Integer>> replicas) {
        return move(replicas, 0);
    }

    /**
     * Reassigns partitions to the given replicas, which can also change their replication factor. The future completes
     * when the reassignments have started; {@link #list} reports their progress. Returns one result per partition, in
     * the map's iteration order. Each result reports its own failure.
     *
     * @param replicas the target node ids of each partition, with the preferred leader first
     * @param bytesPerSecond the throttle: the total rate at which each leader copies data for all of its partitions
     *     that are being reassigned, or 0 for no limit
     * @throws IllegalArgumentException if the throttle is negative or a list of replicas is empty
     */
    CompletableFuture<List<ItemResult<TopicPartition>>> move(
            Map<TopicPartition, List<Integer>> replicas, long bytesPerSecond);

    /**
     * Cancels reassignments and restores the original replicas. Returns one result per partition, in the same order.
     * Each result reports its own failure.
     */
    CompletableFuture<List<ItemResult<TopicPartition>>> cancel(Collection<TopicPartition> partitions);

    /** Lists the reassignments in progress, ordered by topic and partition. */
    CompletableFuture<List<Reassignment>> list();

    /**
     * Computes the reassignments that reach a goal, without starting them. To execute the plan, pass
     * {@link ReassignmentPlan#replicas} to {@link #move}.
     */
    CompletableFuture<ReassignmentPlan> plan(PlacementGoal goal);

    /**
     * Sets whether a node leads partitions and receives new replicas, for example before maintenance or
     * decommissioning.
     */
    CompletableFuture<Void> setDuty(int nodeId, NodeDuty duty);

    /**
     * Unregisters a node. The node must be stopped, host no replicas and not be a voter. If it starts again, it joins
     * as a new node.
     */
    CompletableFuture<Void> removeNode(int nodeId);
}
