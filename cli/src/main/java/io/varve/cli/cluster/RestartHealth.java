// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.PartitionListing;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** What the cluster's health means for a rolling restart. <i>Immutable.</i> */
public record RestartHealth(DescribeClusterResponse health) {
    /**
     * A slow node may stay slow, and the remedy for a lack of memory or for wrong settings of the remote store is a restart. A restart discards no
     * copy that a hole needs, and the hole's repair may have to wait for an upgrade.
     */
    private static final Set<String> TOLERATED = Set.of(
            "BROKER_SLOW",
            "REPLICA_HOLE",
            "NO_INTACT_COPY",
            "STATE_MEMORY_EXHAUSTED",
            "DIRECT_MEMORY_EXHAUSTED",
            "SCHEMAS_NOT_LOADED",
            "REMOTE_STORE_ERROR",
            "REMOTE_CONFLICT",
            "REMOTE_UPLOAD_BEHIND");

    /** Returns the first problem that a restart must wait for. */
    Optional<String> obstacle() {
        return health.getProblemsList().stream()
                .filter(problem -> !TOLERATED.contains(problem.getReason()))
                .map(ClusterProblem::getMessage)
                .findFirst();
    }

    /** Returns whether the node should now be drained, so that slow replicas replace it in its ISRs before it stops (P54). */
    public boolean needsDrain(int nodeId, Supplier<List<PartitionListing>> partitions) {
        // A drain would cancel a decommission.
        if (hasNotice(nodeId, "BROKER_LEAVING")
                || isDrained(nodeId)
                || obstacle().isPresent()
                || health.getProblemsList().stream()
                        .filter(problem -> problem.getReason().equals("BROKER_SLOW"))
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
        if (!hasNotice(nodeId, "BROKER_LEAVING")) {
            return Optional.empty();
        }
        return partitions.get().stream()
                .filter(partition -> partition.getIsrCount() <= partition.getMinInsyncReplicas()
                        && needsSlowReplica(partition, nodeId))
                .findFirst();
    }

    boolean isDrained(int nodeId) {
        return hasNotice(nodeId, "BROKER_DRAINED");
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
        return contains(health.getProblemsList(), nodeId, "BROKER_SLOW");
    }

    private boolean hasNotice(int nodeId, String reason) {
        return contains(health.getNoticesList(), nodeId, reason);
    }

    private static boolean contains(List<ClusterProblem> problems, int nodeId, String reason) {
        return problems.stream()
                .anyMatch(problem ->
                        isAbout(problem, nodeId) && problem.getReason().equals(reason));
    }

    private static boolean isAbout(ClusterProblem problem, int nodeId) {
        return problem.getSubject().equals("broker=" + nodeId);
    }
}
