// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import io.varve.cli.cluster.RestartHealth;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumMemberState;
import io.varve.proto.v1.QuorumRole;
import java.util.List;
import java.util.Optional;

/**
 * The quorum and all partitions of a cluster, which decide whether a node may be stopped. <i>Immutable.</i>
 *
 * @param partitions those of internal topics too
 */
record ClusterState(DescribeQuorumResponse quorum, List<PartitionListing> partitions, RestartHealth health) {

    private static final String ALLOW_DOWNTIME = ", or accept the interruption with rollout.allowDowntime=true";

    /**
     * Returns what stopping the node would cost, as a sentence; empty if the quorum and every minimum ISR survive it.
     *
     * @param allowDowntime accepts the loss of a quorum or a minimum ISR that has all its members, so that waiting cannot
     *     help
     */
    Optional<String> costOfStopping(int nodeId, boolean allowDowntime) {
        return quorumCost(nodeId, allowDowntime)
                .or(() -> partitions.stream()
                        .flatMap(partition -> isrCost(partition, nodeId, allowDowntime).stream())
                        .findFirst());
    }

    /** Returns whether an ISR cannot spare the node until a drain has brought a slow replica back. */
    boolean needsDrain(int nodeId) {
        return health.needsDrain(nodeId, this::partitions)
                && costOfStopping(nodeId, true).isPresent();
    }

    private Optional<String> quorumCost(int nodeId, boolean allowDowntime) {
        if (quorum.getLeader() == 0 || quorum.hasError()) {
            return Optional.of("the metadata quorum has no leader that answers; see varve quorum status");
        }
        List<QuorumMember> voters = quorum.getMembersList().stream()
                .filter(member -> member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER)
                .toList();
        long remaining = voters.stream()
                .filter(voter -> voter.getNodeId() != nodeId
                        && voter.getState() == QuorumMemberState.QUORUM_MEMBER_STATE_REACHABLE)
                .count();
        int majority = voters.size() / 2 + 1;
        boolean isUnavoidable =
                remaining == voters.size() - 1 && voters.stream().anyMatch(voter -> voter.getNodeId() == nodeId);
        if (remaining >= majority || (isUnavoidable && allowDowntime)) {
            return Optional.empty();
        }
        return Optional.of("without node %d, the metadata quorum would have %d of the %d voters that it needs; %s"
                .formatted(
                        nodeId,
                        remaining,
                        majority,
                        isUnavoidable
                                ? "add voters with varve quorum add" + ALLOW_DOWNTIME
                                : "see varve quorum status"));
    }

    private static Optional<String> isrCost(PartitionListing partition, int nodeId, boolean allowDowntime) {
        int remaining = partition.getIsrCount() - 1;
        if (!partition.getIsrList().contains(nodeId) || remaining >= partition.getMinInsyncReplicas()) {
            return Optional.empty();
        }
        boolean isUnavoidable = partition.getIsrCount() == partition.getReplicasCount();
        if (isUnavoidable && allowDowntime) {
            return Optional.empty();
        }
        String name = partition.getTopic() + ":" + partition.getPartition();
        return Optional.of("without node %d, partition %s would have %d of the %d in-sync replicas that it needs; %s"
                .formatted(
                        nodeId,
                        name,
                        remaining,
                        partition.getMinInsyncReplicas(),
                        isUnavoidable
                                ? "give the topic more replicas than its min.insync.replicas" + ALLOW_DOWNTIME
                                : "see varve why " + name));
    }
}
