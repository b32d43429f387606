// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getAlterReassignmentsMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getListReassignmentsMethod;

import com.google.common.collect.Lists;
import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.Progress;
import io.varve.cli.Units;
import io.varve.client.internal.messages.Pages;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.ReassignmentResult;
import io.varve.proto.v1.ReassignmentTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Starts partition reassignments, and waits for them to end. Confined to one thread. */
public final class Moves {
    /** The most reassignments that a node accepts in one request. */
    private static final int MAX_PER_REQUEST = 10_000;

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final int CANCELLATION_CHECKS = 3;

    private final Console console;
    private final AdminCalls calls;
    private final boolean keepsPins;

    /** Creates an instance whose reassignments pin their partitions. */
    public Moves(AdminCalls calls) {
        this(calls, false);
    }

    private Moves(AdminCalls calls, boolean keepsPins) {
        this.console = calls.console();
        this.calls = calls;
        this.keepsPins = keepsPins;
    }

    /** Returns an instance that leaves pins unchanged, for reassignments whose replicas the operator has not chosen. */
    public static Moves keepingPins(AdminCalls calls) {
        return new Moves(calls, true);
    }

    public static List<PartitionReassignment> of(PlanReassignmentsResponse plan) {
        return plan.getReassignmentsList().stream()
                .map(move -> PartitionReassignment.newBuilder()
                        .setTopic(move.getTopic())
                        .setPartition(move.getPartition())
                        .addAllReplicas(move.getToList())
                        .build())
                .toList();
    }

    /** Starts the reassignments, or cancels those without replicas. Notes the failures, and prints the warnings. */
    public List<ReassignmentResult> begin(
            List<PartitionReassignment> moves, long bytesPerSecond, ItemFailures failures) {
        List<ReassignmentResult> results = new ArrayList<>();
        for (List<PartitionReassignment> part : Lists.partition(moves, MAX_PER_REQUEST)) {
            AlterReassignmentsRequest request = AlterReassignmentsRequest.newBuilder()
                    .addAllPartitions(part)
                    .setBytesPerSecond(bytesPerSecond)
                    .setKeepPins(keepsPins)
                    .build();
            AlterReassignmentsResponse answer = calls.call(getAlterReassignmentsMethod(), request);
            results.addAll(answer.getResultsList());
        }
        results.forEach(result -> failures.note(result.hasError(), result.getError()));
        console.err().print(PlanReport.warnings(results.stream().map(ReassignmentResult::getWarning)));
        return results;
    }

    /** Starts the reassignments, waits for them if asked to, and reports the results. Returns the exit code. */
    public int run(List<PartitionReassignment> moves, long bytesPerSecond, boolean wait) {
        ItemFailures failures = new ItemFailures();
        MoveOutcome outcome = new MoveOutcome(moves, begin(moves, bytesPerSecond, failures));
        int code = failures.finish(false, console);
        if (!wait || outcome.started().isEmpty()) {
            console.println(outcome.afterStart());
            return code;
        }
        List<PartitionListing> now = awaitFinalReplicas(outcome);
        console.println(outcome.afterEnd(now));
        List<String> elsewhere = outcome.elsewhere(now);
        if (!elsewhere.isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "NO_REASSIGNMENT_IN_PROGRESS",
                    "a reassignment was cancelled or replaced: " + elsewhere.get(0),
                    "run the same command to start it again");
        }
        return code;
    }

    /** Returns the partitions as they are when their reassignments have ended. */
    private List<PartitionListing> awaitFinalReplicas(MoveOutcome outcome) {
        var request = ListPartitionsRequest.newBuilder()
                .addAllTopics(outcome.started().stream()
                        .map(PartitionReassignment::getTopic)
                        .distinct()
                        .toList())
                .setIncludeInternal(true)
                .build();
        for (int attempt = 1; ; attempt++) {
            awaitEnd(outcome.started());
            List<PartitionListing> now =
                    calls.fetch(admin -> Pages.partitions(admin, request)).getPartitionsList();
            // The node that answers may not have seen the start yet, which looks like a cancellation.
            if (outcome.elsewhere(now).isEmpty() || attempt == CANCELLATION_CHECKS) {
                return now;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    List<ReassignmentListing> list(List<String> topics) {
        var request = ListReassignmentsRequest.newBuilder().addAllTopics(topics);
        return calls.call(getListReassignmentsMethod(), request.build()).getReassignmentsList();
    }

    /** Waits until none of these partitions is being reassigned, and shows the progress. */
    private void awaitEnd(List<PartitionReassignment> moves) {
        Set<String> wanted = moves.stream()
                .map(move -> move.getTopic() + ":" + move.getPartition())
                .collect(Collectors.toSet());
        awaitEnd(move -> wanted.contains(move.getTopic() + ":" + move.getPartition()));
    }

    /** Waits until no reassignment involves this node. */
    public void awaitEndFor(int node) {
        awaitEnd(move -> move.getFromList().contains(node) || move.getToList().contains(node));
    }

    private void awaitEnd(Predicate<ReassignmentListing> wanted) {
        String lastPrinted = "";
        int maxPending = 0;
        try (Progress progress = Progress.of(console, "moved", 100)) {
            while (true) {
                List<ReassignmentListing> left =
                        list(List.of()).stream().filter(wanted).toList();
                maxPending = Math.max(maxPending, left.size());
                if (left.isEmpty()) {
                    return;
                }
                progress.stepTo(percent(left, maxPending));
                String waits = left.size() + (left.size() == 1 ? " partition is" : " partitions are")
                        + " being reassigned; waiting for " + left.get(0).getWaitsFor();
                if (!console.showsProgress() && !waits.equals(lastPrinted)) {
                    console.err().println(waits);
                    lastPrinted = waits;
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }

    /** Returns the percentage of partitions that are done. A reassignment in progress counts by the fraction of its bytes that is copied. */
    private static long percent(List<ReassignmentListing> left, int all) {
        double done = all - left.size();
        for (ReassignmentListing move : left) {
            done += 1 - left(move) / Math.max(1, total(move));
        }
        return (long) (100 * done / all);
    }

    static double total(ReassignmentListing move) {
        return move.getTargetsList().stream()
                .mapToDouble(target -> Math.max(0, target.getTotalBytes()))
                .sum();
    }

    static double left(ReassignmentListing move) {
        return move.getTargetsList().stream()
                .mapToDouble(target -> Math.max(0, target.getLeftBytes()))
                .sum();
    }

    /** Estimates the time until the slowest new replica has caught up. Returns {@code -} if a lagging replica has no copy rate. */
    static String timeLeft(ReassignmentListing move) {
        double seconds = 0;
        for (ReassignmentTarget target : move.getTargetsList()) {
            if (target.getLeftBytes() > 0) {
                if (target.getBytesPerSecond() <= 0) {
                    return "-";
                }
                seconds = Math.max(seconds, (double) target.getLeftBytes() / target.getBytesPerSecond());
            }
        }
        return Units.span((long) (seconds * 1000));
    }
}
