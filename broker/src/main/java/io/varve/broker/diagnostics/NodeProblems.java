// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.broker.schema.SchemaWarning;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.v1.ClusterProblem;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Turns the warnings of a node that still serves into problems and notices of the cluster. */
public final class NodeProblems {

    public static final String NO_ACLS =
            "security is on, but ACLs are not enforced on every listener, so clients can have full access";

    public static final String HANGING_TRANSACTION = "HANGING_TRANSACTION";

    /** The active controller reports what healing does or waits for. */
    public static final String HEALING = "HEALING";

    /** The active controller reports that it cannot back up configs and committed offsets (O17). */
    public static final String CHECKPOINT_STALE = "CHECKPOINT_STALE";

    /** The active controller reports why a restore makes no progress (O18). */
    public static final String RESTORE_STALLED = "RESTORE_STALLED";

    /** A node reports that one of its topics allows larger batches than it accepts from producers. */
    public static final String BATCH_LIMIT_LOW = "BATCH_LIMIT_LOW";

    /** A node forecasts that its disk will be full within a day (H18). */
    public static final String DISK_FILLING = "DISK_FILLING";

    /** A node reports that its scrub pass has taken more than a week (H4). */
    private static final String SCRUB_OVERDUE = "SCRUB_OVERDUE";

    /** A node reports that its clock differs from the cluster time (K9). */
    public static final String CLOCK_SKEW = "CLOCK_SKEW";

    private static final String EXPIRING = "CERTIFICATE_EXPIRING";
    private static final String EXHAUSTED = "_BUDGET_EXHAUSTED";
    private static final String UNPROTECTED = "UNPROTECTED";

    /** {@link HealthCheck} finds these by itself. */
    private static final Set<String> REPORTED_ELSEWHERE = Set.of("DISK_FULL", "DISK_NEARLY_FULL", "QUORUM_UNAVAILABLE");

    /** Notices that a node of release 0.5.0 would take for problems, and that its rolling restart would then wait for. */
    private static final Set<String> NEWER_NOTICES = Set.of(CLOCK_SKEW, DISK_FILLING, SCRUB_OVERDUE, "GROUPS_EVICTED");

    private NodeProblems() {}

    /** Adds a warning to a node's report. A newer notice goes among the refusals, which every release that reads them passes on as notices. */
    public static void addWarning(InspectDiskResponse.Builder report, int nodeId, String reason, String message) {
        ofWarning(nodeId, reason, message)
                .ifPresent(NEWER_NOTICES.contains(reason) ? report::addRefusals : report::addProblems);
    }

    /** Returns empty for a warning that the health check reports in its own words. */
    public static Optional<ClusterProblem> ofWarning(int nodeId, String reason, String message) {
        String nextStep = switch (reason) {
            case NodeSurvey.DISK_LOST -> "`varve quorum replace " + nodeId + "`";
            case NodeSurvey.VOTER_CANNOT_WRITE ->
                "free space on that disk, or repair it; the voter returns by itself (docs/runbooks/full-disk.md)";
            case "CERTIFICATE_PROBLEM", EXPIRING ->
                "copy a new tls.crt and tls.key into the node's tls.directory, from your issuer or from `varve cert node "
                        + nodeId + " --names HOSTS`; if the CA expires, replace it (docs/security.md#replace-the-ca)";
            case "OIDC_PROVIDER_UNAVAILABLE" ->
                "make the provider reachable from node " + nodeId + ", which retries by itself; restart it only to"
                        + " correct its oidc settings, because it then loses the keys that it has";
            case "UNSUPPORTED_COMPRESSION_TYPE" ->
                "restart node " + nodeId + " with VARVE_JAVA_OPTS_NODE=-Djava.io.tmpdir=DIRECTORY, using a writable"
                        + " directory that is mounted without noexec";
            case "TASK_FAILED" ->
                "remove the cause that the message names; the log of node " + nodeId + " has the details";
            case HANGING_TRANSACTION ->
                "`varve why TOPIC:PARTITION` finds the cause, and prints the command that ends it";
            case BATCH_LIMIT_LOW -> "until then, `varve broker drain " + nodeId + "` lets other nodes lead";
            case DISK_FILLING -> "`varve topic describe TOPIC` shows a topic's size; " + NextSteps.FREE_SPACE;
            case SCRUB_OVERDUE ->
                "raise the rate with `varve config set cluster scrub.bytes.per.second=BYTES`; each MiB/s covers 590 GiB in a week";
            case CLOCK_SKEW -> "synchronize the clock of node " + nodeId + " with NTP; the node needs no restart";
            case "GROUPS_EVICTED" ->
                "the log of node " + nodeId
                        + " has their offsets, for `varve group reset-offsets GROUP --to file:NAME`; delete unused groups, or raise VARVE_MEMORY";
            case HEALING -> "`varve reassign status` shows the reassignments in progress";
            case CHECKPOINT_STALE ->
                "repair the offline partitions, coordinators or store errors that `varve cluster health` lists";
            case RESTORE_STALLED -> "correct what the message names, or cancel the restore with `varve topic delete`";
            default -> SchemaWarning.of(reason).map(SchemaWarning::nextStep).orElse("see the log of node " + nodeId);
        };
        return REPORTED_ELSEWHERE.contains(reason)
                ? Optional.empty()
                : Optional.of(problem(nodeId, reason, message, nextStep));
    }

    /** A port without protection may be intended, but the operator should know of it. */
    public static ClusterProblem unprotected(int nodeId, String port) {
        return problem(
                nodeId,
                UNPROTECTED,
                "any client that can reach its " + port + " has full access",
                "listen on loopback only, or set security: on (docs/security.md)");
    }

    public static ClusterProblem withoutAcls(int nodeId) {
        return problem(nodeId, UNPROTECTED, NO_ACLS, "`varve acl mode enforce`");
    }

    /** Backpressure is the budget's job, so this is a notice. */
    public static ClusterProblem exhausted(int nodeId, MemoryBudget.Usage budget) {
        String cause = budget.kind() == MemoryBudget.Kind.READ
                ? "stalled consumers are disconnected automatically; if they are only slow"
                : "check with `varve why` whether their partitions are waiting for a replica or a disk; if not";
        return problem(
                nodeId,
                budget.kind() + EXHAUSTED,
                budget.describe(),
                cause + ", raise " + budget.kind().setting() + " and the node's direct memory");
    }

    /** Returns what the nodes have recently refused at their limits, and their {@link #NEWER_NOTICES}. All are notices. */
    static List<ClusterProblem> refusals(ClusterSnapshot cluster) {
        return reported(cluster)
                // Release 0.6.0 sends this one, which names topics that the caller may not see.
                .filter(notice -> !notice.getReason().equals("EXPIRED_ON_ARRIVAL"))
                .toList();
    }

    /** Also has the notices that name a topic, which not every caller may see. */
    static Stream<ClusterProblem> reported(ClusterSnapshot cluster) {
        return cluster.survey().reports().keySet().stream()
                .sorted()
                .flatMap(node -> cluster.survey().report(node).getRefusalsList().stream());
    }

    static boolean isLostDisk(ClusterProblem problem) {
        return problem.getReason().equals(NodeSurvey.DISK_LOST);
    }

    static boolean isExhaustedBudget(ClusterProblem problem) {
        return problem.getReason().endsWith(EXHAUSTED);
    }

    /** A notice leaves the cluster healthy. */
    static boolean isNotice(ClusterProblem problem) {
        return problem.getReason().equals(UNPROTECTED)
                || problem.getReason().equals(EXPIRING)
                || problem.getReason().equals(HEALING)
                || problem.getReason().equals(BATCH_LIMIT_LOW)
                || problem.getReason().equals(CHECKPOINT_STALE)
                || problem.getReason().equals(RESTORE_STALLED)
                || SchemaWarning.of(problem.getReason())
                        .filter(SchemaWarning::isNotice)
                        .isPresent()
                || isExhaustedBudget(problem);
    }

    private static ClusterProblem problem(int nodeId, String reason, String message, String nextStep) {
        return HealthCheck.problem(reason, "broker=" + nodeId, "node " + nodeId + ": " + message, -1, 0, nextStep);
    }
}
