// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "kubernetes",
        description = "Keep a cluster available during Helm upgrades. The Helm chart runs these commands.",
        subcommands = {RolloutCommand.class, CheckScaleCommand.class})
public final class KubernetesCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
