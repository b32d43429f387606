// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The health of the cluster. <i>Immutable.</i>
 *
 * @param clusterId the cluster id, a UUID in Kafka's text format
 * @param controllerId the node id of the active controller, or 0 if there is none
 * @param aliveNodes the ids of the nodes that are alive
 * @param fencedNodes the ids of the nodes that are registered but fenced
 * @param quorum a summary of the metadata quorum
 * @param partitions the partition counts
 * @param problems the current problems, most severe first
 */
public record ClusterHealth(
        String clusterId,
        int controllerId,
        List<Integer> aliveNodes,
        List<Integer> fencedNodes,
        Quorum quorum,
        Partitions partitions,
        List<Problem> problems) {
    public ClusterHealth {
        aliveNodes = List.copyOf(aliveNodes);
        fencedNodes = List.copyOf(fencedNodes);
        problems = List.copyOf(problems);
    }

    /** Returns true if there are no problems. */
    public boolean isHealthy() {
        return problems.isEmpty();
    }

    /**
     * A summary of the metadata quorum. {@link AdminCluster#describeMetadataQuorum} returns the details.
     *
     * @param leader the node id of the quorum's leader, or 0 if no leader is known
     * @param term the Raft term
     * @param voters the number of voters
     * @param reachableVoters the number of voters in contact with the leader, including the leader; empty if the leader
     *     could not be reached
     * @param maxLag the number of entries by which the slowest reachable voter lags; empty if the leader could not be
     *     reached
     */
    public record Quorum(int leader, long term, int voters, OptionalInt reachableVoters, OptionalLong maxLag) {}

    /**
     * The number of topics and partitions, and of partitions in each unhealthy state.
     *
     * @param topics the number of topics, excluding internal topics
     * @param total the number of partitions, including those of internal topics
     * @param offline partitions without a leader, which can be neither read nor written
     * @param underMinIsr partitions whose ISR is smaller than {@code min.insync.replicas}, which reject writes with
     *     {@link Acks#ALL}
     * @param underReplicated partitions with at least one replica outside the ISR
     * @param notPreferredLeader partitions whose leader is not their first replica
     */
    public record Partitions(
            int topics, int total, int offline, int underMinIsr, int underReplicated, int notPreferredLeader) {}

    /**
     * A problem in the cluster.
     *
     * @param reason a machine-readable code, such as {@code BROKER_DOWN}, {@code LEADER_NOT_AVAILABLE} or
     *     {@code UNDER_REPLICATED}
     * @param subject what is affected, for example {@code broker=4}; empty for the whole cluster
     * @param message a human-readable description
     * @param since how long the responding node has observed the problem; empty if unknown
     * @param affectedPartitions the number of affected partitions
     * @param nextStep what happens next or what an operator should do, including the command to run
     */
    public record Problem(
            String reason,
            String subject,
            String message,
            Optional<Duration> since,
            int affectedPartitions,
            String nextStep) {}
}
