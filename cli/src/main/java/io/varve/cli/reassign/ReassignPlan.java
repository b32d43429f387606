// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getPlanReassignmentsMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.PlanReassignmentsResponse;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "plan",
        description = {
            "Plan reassignments that balance replicas and leaders across nodes.",
            "The command does not change the cluster. Start the reassignments with varve reassign apply."
        },
        footer = {"  varve reassign plan", "  varve reassign plan --leaving 4 --out plan.json"})
final class ReassignPlan extends ReportCommand {
    @Mixin
    private GoalOptions goal = new GoalOptions();

    @Option(
            names = "--out",
            paramLabel = "FILE",
            description = "Write the plan to this file for varve reassign apply, in the JSON format of"
                    + " kafka-reassign-partitions.")
    private @Nullable Path file;

    @Override
    protected int run() {
        PlanReassignmentsResponse plan = connect().call(getPlanReassignmentsMethod(), goal.request());
        print(plan, () -> PlanReport.render(plan));
        if (file != null) {
            PlanFile.write(file, plan);
        }
        return ExitStatus.OK.code();
    }
}
