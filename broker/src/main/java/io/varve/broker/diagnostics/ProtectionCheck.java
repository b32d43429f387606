// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Answers what a disaster would lose, from the copies that features report. It never affects the cluster's health. <i>Thread-safe.</i> */
public final class ProtectionCheck {
    public static final String BACKUP = "backup";
    private static final long TIMEOUT_SECONDS = 8;

    private final List<Supplier<List<CompletableFuture<ClusterCopy>>>> sources = new CopyOnWriteArrayList<>();

    /** Adds a feature's copies, with all names. Their futures must not fail; see {@link #orUnknown}. */
    public void add(Supplier<List<CompletableFuture<ClusterCopy>>> source) {
        sources.add(source);
    }

    public CompletableFuture<List<ClusterCopy>> copies() {
        return Futures.all(
                sources.stream().flatMap(source -> source.get().stream()).toList());
    }

    /** Turns a failed or late assessment into a problem, so that an unknown copy never looks complete. */
    public static CompletableFuture<ClusterCopy> orUnknown(
            String name, boolean isWhole, Supplier<CompletableFuture<ClusterCopy.Builder>> assessment) {
        return CompletableFuture.completedFuture(assessment)
                .thenCompose(Supplier::get)
                .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(failure -> ClusterCopy.newBuilder()
                        .addProblems(unknown(BrokerException.errorOf(failure).getMessage())))
                .thenApply(copy -> copy.setName(name).setWholeCluster(isWhole).build());
    }

    private static ClusterProblem unknown(String why) {
        return finding("PROTECTION_UNKNOWN", "", "the state is unknown: " + why, "`varve cluster health`");
    }

    public static ClusterProblem finding(String reason, String subject, String message, String nextStep) {
        return FindingList.of(reason, subject, message, nextStep);
    }

    static DescribeProtectionResponse describe(
            Caller caller,
            MetadataImage image,
            DescribeClusterResponse health,
            List<ClusterCopy> copies,
            List<ClusterProblem> singleCopies) {
        var response = DescribeProtectionResponse.newBuilder();
        for (ClusterCopy copy : copies) {
            List<ClusterProblem> problems = new ArrayList<>(copy.getProblemsList());
            if (health.hasStaleMetadata()) {
                problems.add(unknown("node " + health.getNodeId() + " has no contact with a quorum"));
            }
            // Only the leaders know of conflicts, which can invalidate a restore point that was reached.
            health.getProblemsList().stream()
                    .filter(one ->
                            copy.getName().equals(BACKUP) && one.getReason().startsWith("REMOTE_"))
                    .forEach(problems::add);
            List<ClusterProblem> notices = new ArrayList<>(copy.getNoticesList());
            if (copy.getName().equals(BACKUP)) {
                notices.addAll(singleCopies);
            }
            boolean seesAll = caller.seesTopic("*")
                    && caller.seesGroup("*")
                    && image.topics().all().stream()
                            .allMatch(topic -> topic.internal() || caller.seesTopic(topic.name()));
            response.addCopies(copy.toBuilder()
                    .clearProblems()
                    .addAllProblems(visible(caller, seesAll, problems))
                    .clearNotices()
                    .addAllNotices(visible(caller, seesAll, notices)));
        }
        List<ClusterCopy> whole = response.getCopiesList().stream()
                .filter(ClusterCopy::getWholeCluster)
                .toList();
        response.setComplete(!whole.isEmpty() && whole.stream().allMatch(copy -> copy.getProblemsCount() == 0));
        String summary = whole.isEmpty()
                ? "No copy of the whole cluster is known here. If it has a standby, ask that cluster, because a source does not know its links."
                : whole.stream().map(ProtectionCheck::verdict).collect(Collectors.joining(" "));
        if (!singleCopies.isEmpty()) {
            summary += " Some records have only one copy, and would be lost with the remote store.";
        }
        return response.setSummary(summary).build();
    }

    private static String verdict(ClusterCopy copy) {
        String lost = copy.getName().equals(BACKUP) ? "this cluster" : "its source";
        return "The " + copy.getName()
                + (copy.getProblemsCount() > 0
                        ? " is incomplete or not current."
                        : " is complete: a loss of " + lost + " loses at most the changes since the restore point.");
    }

    private static List<ClusterProblem> visible(Caller caller, boolean seesAll, List<ClusterProblem> findings) {
        return findings.stream()
                .map(one -> sees(caller, seesAll, one.getSubject().split("=", 2))
                        ? one
                        : finding(one.getReason(), "", "you may not see the details", "ask a super user"))
                .distinct()
                .toList();
    }

    private static boolean sees(Caller caller, boolean seesAll, String[] subject) {
        return switch (subject.length < 2 ? "" : subject[0]) {
            case "config" -> true;
            case "topic", "partition" -> caller.seesTopic(subject[1].split(":", 2)[0]);
            case "group" -> seesAll && caller.seesGroup(subject[1]);
            case "state" -> caller.sees(Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AclWords.CLUSTER);
            default -> seesAll; // The message may name any topic or group.
        };
    }
}
