// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Groups of consumers. Confined to one thread. */
@Command(
        name = "group",
        aliases = "groups",
        description = "Inspect consumer groups and their lag, and reset their offsets.",
        subcommands = {
            GroupList.class,
            GroupDescribe.class,
            GroupLag.class,
            GroupReset.class,
            GroupRemoveMember.class,
            GroupDelete.class
        })
public final class GroupCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
