// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.data.MemoryBudget;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** Turns the warnings of a node that still serves into problems and notices of the cluster. */
public final class NodeProblems {

    public static final String NO_ACLS =
            "security is on, but ACLs are not enforced on every listener, so clients can have full access";

    /** {@link HealthCheck} finds these by itself. */
    private static final Set<HealthReason> REPORTED_ELSEWHERE =
            Set.of(HealthReason.DISK_FULL, HealthReason.DISK_NEARLY_FULL, HealthReason.QUORUM_UNAVAILABLE);

    private NodeProblems() {}

    /** Adds a warning to a node's report. A notice goes among the refusals, so that no node that does not know its reason takes it for a problem. */
    public static void addWarning(InspectDiskResponse.Builder report, int nodeId, HealthReason reason, String message) {
        if (REPORTED_ELSEWHERE.contains(reason)) {
            return;
        }
        ClusterProblem warning = problem(nodeId, reason, message, reason.advice(nodeId));
        if (reason.severity().makesUnhealthy()) {
            report.addProblems(warning);
        } else {
            report.addRefusals(warning);
        }
    }

    /** A port without protection may be intended, but the operator should know of it. */
    public static ClusterProblem unprotected(int nodeId, String port) {
        return problem(
                nodeId,
                HealthReason.UNPROTECTED,
                "any client that can reach its " + port + " has full access",
                "listen on loopback only, or set security: on (docs/security.md)");
    }

    public static ClusterProblem withoutAcls(int nodeId) {
        return problem(nodeId, HealthReason.UNPROTECTED, NO_ACLS, "`varve acl mode enforce`");
    }

    /** Backpressure is the budget's job, so this is a notice. */
    public static ClusterProblem exhausted(int nodeId, MemoryBudget.Usage budget) {
        boolean isRead = budget.kind() == MemoryBudget.Kind.READ;
        String cause = isRead
                ? "stalled consumers are disconnected automatically; if they are only slow"
                : "check with `varve why` whether their partitions are waiting for a replica or a disk; if not";
        return problem(
                nodeId,
                isRead ? HealthReason.READ_BUDGET_EXHAUSTED : HealthReason.PRODUCE_BUDGET_EXHAUSTED,
                budget.describe(),
                cause + ", raise " + budget.kind().setting() + " and the node's direct memory");
    }

    /** Returns what the nodes have recently refused at their limits, and their other notices. */
    static List<ClusterProblem> refusals(ClusterSnapshot cluster) {
        return reports(cluster, _ -> true)
                .flatMap(report -> report.getRefusalsList().stream())
                // Release 0.6.0 sends this one, which names topics that the caller may not see.
                .filter(notice -> !HealthReason.EXPIRED_ON_ARRIVAL.matches(notice))
                .toList();
    }

    /** Returns the lack of memory that these nodes report. */
    static List<ClusterProblem> memory(ClusterSnapshot cluster, IntPredicate nodes) {
        return reports(cluster, nodes)
                .flatMap(report -> report.getMemoryProblemsList().stream())
                .toList();
    }

    private static Stream<InspectDiskResponse> reports(ClusterSnapshot cluster, IntPredicate nodes) {
        return cluster.survey().reports().keySet().stream()
                .filter(nodes::test)
                .sorted()
                .map(cluster.survey()::report);
    }

    static boolean isExhaustedBudget(ClusterProblem problem) {
        return HealthReason.READ_BUDGET_EXHAUSTED.matches(problem)
                || HealthReason.PRODUCE_BUDGET_EXHAUSTED.matches(problem);
    }

    private static ClusterProblem problem(int nodeId, HealthReason reason, String message, String nextStep) {
        return reason.finding("broker=" + nodeId, "node " + nodeId + ": " + message, nextStep);
    }
}
