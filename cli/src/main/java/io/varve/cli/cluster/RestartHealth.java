// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.PartitionListing;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** What the cluster's health means for a rolling restart. <i>Immutable.</i> */
public record RestartHealth(DescribeClusterResponse health) {
    /** Returns the first problem that a restart must wait for. */
    Optional<String> obstacle() {
        return health.getProblemsList().stream()
                .filter(problem -> HealthReason.severityOf(problem) != HealthReason.Severity.TOLERATED)
                .map(ClusterProblem::getMessage)
                .findFirst();
    }

    /** Returns whether the node should now be drained, so that slow replicas replace it in its ISRs before it stops (P54). */
    public boolean needsDrain(int nodeId, Supplier<List<PartitionListing>> partitions) {
        // A drain would cancel a decommission.
        if (hasNotice(nodeId, HealthReason.BROKER_LEAVING)
                || isDrained(nodeId)
                || obstacle().isPresent()
                || health.getProblemsList().stream()
                        .filter(HealthReason.BROKER_SLOW::matches)
                        .allMatch(slow -> isAbout(slow, nodeId))) {
            return false;
        }
        List<PartitionListing> listed = partitions.get();
        // A partition that this user may not describe could need the drain too.
        return listed.size() < health.getPartitions().getTotal()
                || listed.stream().anyMatch(partition -> needsSlowReplica(partition, nodeId));
    }

    /** A node that is being decommissioned cannot be drained. Returns a partition whose ISR cannot spare such a node. */
    Optional<PartitionListing> dependentOnLeavingNode(int nodeId, Supplier<List<PartitionListing>> partitions) {
        if (!hasNotice(nodeId, HealthReason.BROKER_LEAVING)) {
            return Optional.empty();
        }
        return partitions.get().stream()
                .filter(partition -> partition.getIsrCount() <= partition.getMinInsyncReplicas()
                        && needsSlowReplica(partition, nodeId))
                .findFirst();
    }

    boolean isDrained(int nodeId) {
        return hasNotice(nodeId, HealthReason.BROKER_DRAINED);
    }

    /** A slow ISR member does not count, because only the drain keeps it in the ISR. */
    private boolean needsSlowReplica(PartitionListing partition, int stopping) {
        long remaining = partition.getIsrList().stream()
                .filter(node -> node != stopping && !isSlow(node))
                .count();
        return partition.getIsrList().contains(stopping)
                && remaining < partition.getMinInsyncReplicas()
                && partition.getReplicasList().stream().anyMatch(node -> node != stopping && isSlow(node));
    }

    private boolean isSlow(int nodeId) {
        return contains(health.getProblemsList(), nodeId, HealthReason.BROKER_SLOW);
    }

    private boolean hasNotice(int nodeId, HealthReason reason) {
        return contains(health.getNoticesList(), nodeId, reason);
    }

    private static boolean contains(List<ClusterProblem> problems, int nodeId, HealthReason reason) {
        return problems.stream().anyMatch(problem -> isAbout(problem, nodeId) && reason.matches(problem));
    }

    private static boolean isAbout(ClusterProblem problem, int nodeId) {
        return problem.getSubject().equals("broker=" + nodeId);
    }
}
