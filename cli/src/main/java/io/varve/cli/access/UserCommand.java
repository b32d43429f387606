// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
        name = "user",
        aliases = "users",
        description = "Manage users and passwords (authentication).",
        subcommands = {UserCreate.class, UserPassword.class, UserList.class, UserDelete.class, UserWhoAmI.class})
public final class UserCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
