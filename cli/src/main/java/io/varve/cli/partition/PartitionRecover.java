// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static io.varve.proto.v1.RecoveryServiceGrpc.getPlanRecoveryMethod;
import static io.varve.proto.v1.RecoveryServiceGrpc.getRecoverPartitionsMethod;

import com.google.common.collect.Lists;
import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.PlanRecoveryResponse;
import io.varve.proto.v1.RecoverPartitionsRequest;
import io.varve.proto.v1.RecoverPartitionsResponse;
import io.varve.proto.v1.RecoveryPlan;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryResult;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "recover",
        description = {
            "Recover offline partitions with an unclean leader election.",
            "The election can lose acknowledged records. Without --from or --accept-data-loss, the"
                    + " command only shows each remaining replica's log and what its election would lose."
        },
        footer = {
            "  # Compare the replicas, then elect the one on node 2.",
            "  varve partition recover orders:0",
            "  varve partition recover orders:0 --from 2",
            "  varve partition recover --all --accept-data-loss"
        })
final class PartitionRecover extends ReportCommand {
    /** The most partitions that a node accepts in one request. */
    private static final int BATCH = 1000;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(
            paramLabel = "TOPIC[/PARTITION]",
            arity = "0..1",
            description = "A partition, or a topic for all of its offline partitions.")
    private @Nullable PartitionName name;

    @Option(names = "--all", description = "Select all offline partitions, including those of internal topics.")
    private boolean all;

    @Option(
            names = "--from",
            paramLabel = "NODE",
            description = "Elect the replica on this node, after a confirmation.")
    private @Nullable Integer from;

    @Option(
            names = "--accept-data-loss",
            description =
                    "Elect without a confirmation. Without --from, elect the recommended replica of each partition.")
    private boolean acceptDataLoss;

    @Override
    protected int run() throws IOException {
        if (all == (name != null)) {
            throw CommandFailure.usage(
                    "name either a partition, a topic or --all",
                    "list the offline partitions with `varve partition list --offline`");
        }
        if (from != null && from < 1) {
            throw CommandFailure.usage(
                    "--from is " + from + ", but node ids begin at 1", "list the nodes with `varve broker list`");
        }
        boolean elects = from != null || acceptDataLoss;
        needs.cluster(elects ? "alter" : "describe");
        if (name != null && name.partition().isEmpty()) {
            needs.topic("describe", name.topic());
        }
        AdminCalls calls = connect();
        List<RecoveryPlan> plans = plans(calls);
        String report = report(plans, elects);
        if (!output.json()) {
            console().print(report);
        } else if (elects) {
            console().err().print(report);
        } else {
            println(ProtoJson.of(PlanRecoveryResponse.newBuilder().addAllPlans(plans)));
        }
        return elects ? recover(calls, plans) : ExitStatus.OK.code();
    }

    private boolean isSingle() {
        return name != null && name.partition().isPresent();
    }

    private List<RecoveryPlan> plans(AdminCalls calls) {
        List<RecoveryPlan> plans = inBatches(
                partitions(calls),
                batch -> calls.call(getPlanRecoveryMethod(), Requests.planRecovery(batch))
                        .getPlansList());
        if (isSingle() && plans.get(0).hasError()) {
            throw Failures.of(plans.get(0).getError());
        }
        // A partition may have got a leader, or may have been deleted, since it was listed.
        return plans.stream().filter(plan -> !plan.hasError()).toList();
    }

    private List<TopicPartition> partitions(AdminCalls calls) {
        if (name != null && name.partition().isPresent()) {
            return List.of(name.single());
        }
        ListPartitionsRequest request = ListPartitionsRequest.newBuilder()
                .addAllTopics(name == null ? List.of() : List.of(name.topic()))
                .addFilters(PartitionFilter.PARTITION_FILTER_OFFLINE)
                .setIncludeInternal(true)
                .build();
        ListPartitionsResponse offline = calls.fetch(admin -> Pages.partitions(admin, request));
        if (offline.hasStaleMetadata()) { // Its leaders may be down, and no election is possible anyway.
            var stale = offline.getStaleMetadata();
            throw new CommandFailure(
                    ExitStatus.UNAVAILABLE, stale.getReason(), stale.getMessage(), stale.getNextStep());
        }
        if (offline.getErrorsCount() > 0) {
            throw Failures.of(offline.getErrors(0));
        }
        return offline.getPartitionsList().stream()
                .map(partition -> TopicPartition.of(partition.getTopic(), partition.getPartition()))
                .toList();
    }

    private String report(List<RecoveryPlan> plans, boolean elects) {
        if (plans.isEmpty()) {
            return (name == null ? "No partition that you may describe" : "No partition of " + name.topic())
                    + " is offline.\n";
        }
        if (isSingle()) {
            return RecoveryReport.replicas(plans.get(0)) + RecoveryReport.recommendation(plans.get(0), !elects);
        }
        String command = "varve partition recover " + (name == null ? "--all" : name.topic()) + " --accept-data-loss";
        return RecoveryReport.overview(plans, this::node)
                + (elects ? "" : "To elect these replicas, run `" + command + "`.\n");
    }

    private int node(RecoveryPlan plan) {
        return from == null ? plan.getRecommendedNodeId() : from;
    }

    private int recover(AdminCalls calls, List<RecoveryPlan> plans) throws IOException {
        long electable = plans.stream()
                .filter(plan -> RecoveryReport.available(plan, node(plan)).isPresent())
                .count();
        if (electable > 0
                && !acceptDataLoss
                && !isConfirmed(
                        electable == plans.size() && isSingle()
                                ? RecoveryReport.name(plans.get(0))
                                : RecoveryReport.partitions(electable))) {
            printlnToErr("nothing was done");
            return ExitStatus.OK.code();
        }
        List<RecoveryResult> results = inBatches(
                plans.stream().map(this::request).toList(),
                batch -> calls.call(
                                getRecoverPartitionsMethod(),
                                RecoverPartitionsRequest.newBuilder()
                                        .addAllPartitions(batch)
                                        .build())
                        .getResultsList());
        ItemFailures failures = new ItemFailures();
        for (RecoveryResult result : results) {
            boolean hasLeader =
                    !isSingle() && result.getError().getReason() == ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED;
            failures.note(result.hasError() && !hasLeader, result.getError());
        }
        if (!output.json()) {
            console().print(RecoveryReport.outcome(results));
        } else if (failures.isEmpty() || results.size() > 1) {
            println(ProtoJson.of(RecoverPartitionsResponse.newBuilder().addAllResults(results)));
        }
        return failures.finish(output.json(), console());
    }

    private boolean isConfirmed(String what) throws IOException {
        try {
            return confirmation.given(
                    console(),
                    "This makes node " + from + " the leader of " + what
                            + ". Records that it lacks are lost permanently.");
        } catch (CommandFailure noTerminal) {
            throw noTerminal.withHint("add --accept-data-loss to confirm the election");
        }
    }

    /** Builds a request that elects only the log that was shown. If none was, no log matches the end offset, and the node reports why. */
    private PartitionRecovery request(RecoveryPlan plan) {
        return PartitionRecovery.newBuilder()
                .setTopic(plan.getTopic())
                .setPartition(plan.getPartition())
                .setNodeId(node(plan))
                .setPartitionEpoch(plan.getPartitionEpoch())
                .setLogEndOffset(RecoveryReport.available(plan, node(plan))
                        .map(RecoveryReplica::getLogEndOffset)
                        .orElse(-1L))
                .build();
    }

    private <I, R> List<R> inBatches(List<I> items, Function<List<I>, List<R>> call) {
        return Lists.partition(items, BATCH).stream()
                .flatMap(batch -> call.apply(batch).stream())
                .toList();
    }
}
