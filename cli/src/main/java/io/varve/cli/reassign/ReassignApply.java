// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getPlanReassignmentsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.EncodingOption;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "apply",
        description = {
            "Start partition reassignments.",
            "The command applies the plan in FILE. Without FILE, it computes a plan as varve"
                    + " reassign plan does, shows it, and asks for confirmation. The partitions are pinned, so that healing does not move them."
        },
        footer = {
            "  varve reassign apply --throttle 50MB/s --wait",
            "  varve reassign apply plan.json",
            "  # Change the replication factor of a topic.",
            "  varve reassign apply --topic orders --replicas 3"
        })
final class ReassignApply extends ClientCommand {
    @Mixin
    private GoalOptions goal = new GoalOptions();

    @Mixin
    private ThrottleOption throttle = new ThrottleOption();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "A plan from varve reassign plan --out, or in the JSON format of kafka-reassign-partitions.")
    private @Nullable Path file;

    @Mixin
    private EncodingOption encoding = new EncodingOption();

    @Option(names = "--wait", description = "Wait until the reassignments have completed.")
    private boolean wait;

    @Override
    protected int run() throws IOException {
        needs.cluster("alter");
        if (file != null && !goal.request().equals(PlanReassignmentsRequest.getDefaultInstance())) {
            throw CommandFailure.usage(
                    "a plan file cannot be combined with --topic, --leaving or --replicas",
                    "omit either the file or these options");
        }
        AdminCalls calls = connect();
        List<PartitionReassignment> moves = file == null ? planned(calls) : PlanFile.read(file, encoding.charset());
        if (moves.isEmpty()) {
            if (file != null) {
                println("no replicas need to be moved: " + file + " names no partitions");
            }
            return ExitStatus.OK.code();
        }
        return new Moves(calls).run(moves, throttle.bytesPerSecond(), wait);
    }

    /** Requests and prints a plan, and returns its reassignments. The list is empty if there are none, or if the user declines. */
    private List<PartitionReassignment> planned(AdminCalls calls) throws IOException {
        PlanReassignmentsResponse plan = calls.call(getPlanReassignmentsMethod(), goal.request());
        console().print(PlanReport.render(plan));
        if (plan.getReassignmentsCount() == 0) {
            return List.of();
        }
        if (!confirmation.given(console(), "This starts the reassignments shown above.")) {
            println("nothing was done");
            return List.of();
        }
        return Moves.of(plan);
    }
}
