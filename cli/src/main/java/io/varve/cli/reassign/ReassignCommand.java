// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "reassign",
        description = "Balance replicas across nodes with partition reassignments.",
        subcommands = {ReassignPlan.class, ReassignApply.class, ReassignStatus.class, ReassignCancel.class})
public final class ReassignCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
