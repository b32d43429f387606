// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.PartitionCounts;
import io.varve.proto.v1.QuorumSummary;
import java.util.List;
import java.util.stream.Collectors;

/** The health of the cluster as text. Stateless. */
final class HealthReport {
    private HealthReport() {}

    static String render(DescribeClusterResponse cluster) {
        int problems = cluster.getProblemsCount();
        String text = "CLUSTER     %s   HEALTHY %s%n"
                .formatted(
                        cluster.getClusterId(),
                        cluster.getHealthy()
                                ? "yes"
                                : "no (%d problem%s)".formatted(problems, problems == 1 ? "" : "s"));
        if (cluster.hasStaleMetadata()) {
            long ageMs = cluster.getStaleMetadata().getSinceMs();
            text += "metadata    STALE%s: node %d has no contact with a quorum, so it has probed the nodes%n"
                    .formatted(ageMs < 0 ? "" : ", " + Units.span(ageMs) + " old", cluster.getNodeId());
        }
        boolean isUnknown = cluster.getProblemsList().stream().anyMatch(HealthReason.PEERS_UNREACHABLE::matches);
        text += isUnknown
                ? "brokers     unknown: node %d reaches no other node%n".formatted(cluster.getNodeId())
                : counts(cluster);
        text += problems == 0 ? "" : table("PROBLEM", cluster.getProblemsList());
        return cluster.getNoticesCount() == 0 ? text : text + table("NOTICE", cluster.getNoticesList());
    }

    private static String counts(DescribeClusterResponse cluster) {
        int nodes = cluster.getAliveNodesCount() + cluster.getFencedNodesCount();
        PartitionCounts partitions = cluster.getPartitions();
        int internal = partitions.getInternalPartitions();
        String text = "brokers     %d/%d alive   controller %s%s%n"
                .formatted(
                        cluster.getAliveNodesCount(),
                        nodes,
                        idOrNone(cluster.getControllerId()),
                        cluster.getFencedNodesCount() == 0 ? "" : "   down: " + ids(cluster.getFencedNodesList()));
        text += "quorum      %s%n".formatted(quorum(cluster.getQuorum()));
        text +=
                "partitions  %s in %s topic%s%s   offline %d   under-min-isr %d   under-replicated %d   not-preferred %d%n"
                        .formatted(
                                Units.grouped(partitions.getTotal() - internal),
                                Units.grouped(partitions.getTopics()),
                                partitions.getTopics() == 1 ? "" : "s",
                                internal == 0 ? "" : " (+ " + Units.grouped(internal) + " internal)",
                                partitions.getOffline(),
                                partitions.getUnderMinIsr(),
                                partitions.getUnderReplicated(),
                                partitions.getNotPreferredLeader());
        return text;
    }

    private static String quorum(QuorumSummary quorum) {
        if (quorum.getLeader() == 0) {
            return "no leader, term %d   voters %d".formatted(quorum.getTerm(), quorum.getVoters());
        }
        return "leader %d, term %d   voters %s   lag max %s"
                .formatted(
                        quorum.getLeader(),
                        quorum.getTerm(),
                        quorum.getReachableVoters() == 0
                                ? String.valueOf(quorum.getVoters())
                                : quorum.getReachableVoters() + "/" + quorum.getVoters(),
                        quorum.getReachableVoters() == 0 ? "-" : quorum.getMaxLag());
    }

    private static String table(String title, List<ClusterProblem> problems) {
        Table table = new Table(title, ">SINCE", "AFFECTS", "WHAT", "NEXT");
        for (ClusterProblem problem : problems) {
            table.row(
                    problem.getSubject().isEmpty()
                            ? problem.getReason()
                            : problem.getReason() + " " + problem.getSubject(),
                    problem.getSinceMs() < 0 ? "-" : Units.span(problem.getSinceMs()),
                    problem.getAffectedPartitions() == 0
                            ? "-"
                            : Units.counted(problem.getAffectedPartitions(), "partition"),
                    problem.getMessage(),
                    problem.getNextStep());
        }
        return table.render();
    }

    static String idOrNone(int node) {
        return node == 0 ? "none" : String.valueOf(node);
    }

    private static String ids(List<Integer> nodes) {
        return nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
