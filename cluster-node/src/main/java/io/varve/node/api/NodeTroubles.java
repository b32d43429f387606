// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.varve.node.http.NodeHealth;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** What is wrong inside of nodes that serve all the same, from each node's own health into the cluster's. Stateless. */
public final class NodeTroubles {

    public static final String NO_RULES = "security is on, but whoever is let in may do everything";

    private static final long UNKNOWN = -1;
    private static final String EXPIRING = "CERTIFICATE_EXPIRING";
    private static final String UNPROTECTED = "UNPROTECTED";
    /** The cluster's health tells these in its own words. */
    private static final Set<String> TOLD_ELSEWHERE = Set.of("DISK_FULL", "DISK_NEARLY_FULL", "QUORUM_UNAVAILABLE");

    private NodeTroubles() {}

    /** What this node has to tell. */
    public static List<ClusterProblem> of(int nodeId, NodeHealth health) {
        return health.warnings().stream()
                .filter(warning -> !TOLD_ELSEWHERE.contains(warning.reason()))
                .map(warning -> ClusterProblem.newBuilder()
                        .setReason(warning.reason())
                        .setSubject("broker=" + nodeId)
                        .setMessage("node %d: %s".formatted(nodeId, warning.message()))
                        .setSinceMs(UNKNOWN)
                        .setNextStep(
                                switch (warning.reason()) {
                                    case "DISK_LOST" -> "`varve quorum replace " + nodeId + "`";
                                    case "CERTIFICATE_PROBLEM", EXPIRING -> "`varve cert status`";
                                    default -> "see the log of node " + nodeId;
                                })
                        .build())
                .toList();
    }

    /** Whoever reaches this port may do everything: what its operator may want, but is to know. */
    public static ClusterProblem unprotected(int nodeId, String port) {
        return ClusterProblem.newBuilder()
                .setReason(UNPROTECTED)
                .setSubject("broker=" + nodeId)
                .setMessage("node %d: whoever reaches its %s may do everything".formatted(nodeId, port))
                .setSinceMs(UNKNOWN)
                .setNextStep("listen on loopback only, or set security: on (docs/security.md)")
                .build();
    }

    public static ClusterProblem withoutRules(int nodeId) {
        return unprotected(nodeId, "").toBuilder()
                .setMessage("node " + nodeId + ": " + NO_RULES)
                .setNextStep("`varve acl mode enforce`")
                .build();
    }

    static DescribeClusterResponse addTo(DescribeClusterResponse health, Collection<InspectDiskResponse> nodes) {
        var all = health.toBuilder();
        for (InspectDiskResponse node : nodes) {
            for (ClusterProblem told : node.getProblemsList()) {
                if (told.getReason().equals(UNPROTECTED) || told.getReason().equals(EXPIRING)) {
                    all.addNotices(told);
                } else {
                    all.addProblems(told).setHealthy(false);
                }
            }
        }
        return all.build();
    }
}
