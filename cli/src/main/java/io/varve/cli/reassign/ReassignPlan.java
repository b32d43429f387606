// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.PlanReassignmentsRequest;
import io.varve.proto.v1.PlanReassignmentsResponse;
import java.nio.file.Path;
import java.util.concurrent.Callable;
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
        footerHeading = "%nExamples:%n",
        footer = {"  varve reassign plan", "  varve reassign plan --leaving 4 --out plan.json"})
final class ReassignPlan implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private GoalOptions goal = new GoalOptions();

    @Option(
            names = "--out",
            paramLabel = "FILE",
            description = "Write the plan to this file for varve reassign apply, in the JSON format of"
                    + " kafka-reassign-partitions.")
    private @Nullable Path file;

    ReassignPlan(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            PlanReassignmentsResponse plan = ask(connection, console, client, goal.request());
            console.print(output.json() ? ProtoJson.of(plan) + "\n" : PlanReport.render(plan));
            if (file != null) {
                PlanFile.write(file, plan);
            }
        }
        return ExitStatus.OK.code();
    }

    static PlanReassignmentsResponse ask(
            ConnectionOptions connection, Console console, VarveClient client, PlanReassignmentsRequest goal) {
        return connection.ask(
                console,
                () -> AdminMessages.of(client).placementMessages().plan(goal).join());
    }
}
