// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "profile",
        aliases = "profiles",
        description = "Manage profiles: saved cluster addresses and credentials.",
        subcommands = {ProfileCreate.class, ProfileUse.class, ProfileList.class, ProfileDelete.class})
public final class ProfileCommand implements Callable<Integer> {

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
