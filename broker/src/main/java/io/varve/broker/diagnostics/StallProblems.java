// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.admin.ClusterSnapshot;
import io.varve.broker.admin.NodeListings;
import io.varve.broker.inspection.NodeSurvey;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.ProgressView;
import io.varve.metadata.progress.Wait;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Names the nodes and parts that make no progress (P64 to P66), and the evidence of progress that is missing. */
public final class StallProblems {

    /** Overload also causes waits. One that the voters blame on no node is a problem only after this time. */
    private static final Duration LONG_WAIT = Duration.ofSeconds(5);

    private static final long UNKNOWN = -1;

    private StallProblems() {}

    /** Returns what a node adds to its report. */
    public static List<ClusterProblem> report(int node, ProgressView view, long nowMillis) {
        List<ClusterProblem> found = new ArrayList<>();
        view.stall().ifPresent(stall -> found.add(verdict(stall.nodeId(), stall.mark(), nowMillis)));
        rootWait(view).ifPresent(wait -> {
            long sinceMs = TimeUnit.NANOSECONDS.toMillis(wait.nanos());
            found.add(reason(wait.cause())
                    .finding(subject(node), describe(node, wait), sinceMs, 0, nextStep(node, wait.cause())));
        });
        return found;
    }

    /** Returns the node's own wait if it is a problem, whichever node is at fault. */
    public static Optional<Wait> longWait(ProgressView view) {
        return rootWait(view).filter(wait -> wait.nanos() >= LONG_WAIT.toNanos());
    }

    public static String describe(int node, Wait wait) {
        return "node %d: its %s has made no progress for %d s"
                .formatted(node, wait.part(), TimeUnit.NANOSECONDS.toSeconds(wait.nanos()));
    }

    /** A stalled disk also stops threads, links and metadata, so only the first cause in that order is named. */
    private static Optional<Wait> rootWait(ProgressView view) {
        return Stream.of(Cause.DISK, Cause.THREAD, Cause.LINK, Cause.METADATA)
                .filter(cause -> cause != Cause.LINK || view.contact() != ProgressView.Contact.PEERS_DOWN)
                .flatMap(cause -> view.waits().stream()
                        .filter(wait -> wait.cause() == cause)
                        .max(Comparator.comparingLong(Wait::nanos))
                        .stream())
                .findFirst();
    }

    /** Returns at most one problem for each node, by node id: its mark, or else a voter's verdict, or else its own wait. */
    static Map<Integer, ClusterProblem> of(ClusterSnapshot cluster) {
        List<ClusterProblem> reported = cluster.survey().reports().values().stream()
                .flatMap(report -> report.getStallsList().stream())
                .filter(one -> HealthReason.BROKER_STALLED.matches(one)
                        || one.getSinceMs() >= LONG_WAIT.toMillis()
                        || !cluster.confirmed())
                .sorted(Comparator.comparing(one -> !HealthReason.BROKER_STALLED.matches(one)))
                .toList();
        Map<Integer, ClusterProblem> found = new TreeMap<>();
        for (BrokerImage broker : cluster.image().brokers().values()) {
            int id = broker.id();
            if (cluster.survey().isRefused(id)
                    || (broker.fenced() && !cluster.survey().isServing(id))) {
                continue; // It is reported as down.
            }
            broker.liveness()
                    .slowness()
                    .filter(Slowness::isStall)
                    .map(mark -> RejoinNotices.ofMark(cluster, id, verdict(id, mark, cluster.nowMillis())))
                    .or(() -> reported.stream()
                            .filter(one -> one.getSubject().equals(subject(id)))
                            .findFirst())
                    .ifPresent(problem -> found.put(
                            id,
                            problem.toBuilder()
                                    .setAffectedPartitions(replicas(cluster, id))
                                    .build()));
        }
        // Healthy nodes wait on their links to a faulty one.
        if (found.values().stream().anyMatch(one -> !HealthReason.LINK_STALLED.matches(one))) {
            found.values().removeIf(HealthReason.LINK_STALLED::matches);
        }
        return found;
    }

    /** Says why this node cannot confirm the cluster's state. Stale metadata, which is reported anyway, explains a failed probe. */
    static Optional<ClusterProblem> unconfirmed(ClusterSnapshot cluster) {
        if (cluster.reachesNoPeer()) {
            int self = cluster.survey().self();
            return Optional.of(HealthReason.PEERS_UNREACHABLE.finding(
                    subject(self),
                    "node " + self + " reaches no other node, so it cannot tell whether they are down or it is cut off",
                    "ask another node (--bootstrap); if that one works, restore the network to node " + self));
        }
        if (cluster.confirmed() || cluster.isStale()) {
            return Optional.empty();
        }
        return Optional.of(HealthReason.COMMIT_UNCONFIRMED.finding(
                "",
                "the controller, node %d, did not commit a probe within %d s, or node %d did not apply it"
                        .formatted(
                                cluster.quorum().getLeader(),
                                CommitProbe.TIMEOUT.toSeconds(),
                                cluster.survey().self()),
                "ask another node (--bootstrap); if it says the same, check the disks and the load of the voters"));
    }

    /** For a node that the metadata calls alive, but whose own problems are unknown. */
    static ClusterProblem unreported(ClusterSnapshot cluster, int node) {
        NodeSurvey survey = cluster.survey();
        String starting = survey.report(node).getStarting();
        String error = survey.error(node).orElse(NodeSurvey.NO_RESPONSE);
        return HealthReason.REPORT_MISSING.finding(
                subject(node),
                "node %d did not report its state to node %d (%s)"
                        .formatted(node, survey.self(), starting.isEmpty() ? error : starting),
                UNKNOWN,
                replicas(cluster, node),
                starting.isEmpty() ? NextSteps.forSilentNode(node, error) : NextSteps.AWAIT_START);
    }

    private static ClusterProblem verdict(int node, Slowness mark, long nowMillis) {
        long sinceMs = mark.sinceMillis() == 0 ? UNKNOWN : Math.max(0, nowMillis - mark.sinceMillis());
        return HealthReason.BROKER_STALLED.finding(
                subject(node), mark.describe(node), sinceMs, 0, nextStep(node, mark.cause()));
    }

    private static HealthReason reason(Cause cause) {
        return switch (cause) {
            case DISK -> HealthReason.DISK_STALLED;
            case THREAD -> HealthReason.THREAD_STALLED;
            case LINK -> HealthReason.LINK_STALLED;
            case METADATA -> HealthReason.METADATA_STALLED;
        };
    }

    private static String nextStep(int node, Cause cause) {
        return switch (cause) {
            case DISK -> "check the disk of node " + node + " (`dmesg`); a restart does not help while it hangs";
            case THREAD -> "save a thread dump (`kill -QUIT PID`), and restart node " + node;
            case LINK ->
                "check the firewall and the MTU between the peer ports of node " + node
                        + " and the other nodes, in both directions";
            case METADATA ->
                "check the firewall and the MTU for the Raft and peer ports of node " + node
                        + "; if they are right, restart it";
        };
    }

    private static int replicas(ClusterSnapshot cluster, int node) {
        return NodeListings.count(cluster.image(), p -> p.replicas().contains(node));
    }

    private static String subject(int node) {
        return "broker=" + node;
    }
}
