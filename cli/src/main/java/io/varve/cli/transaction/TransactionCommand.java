// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.VarveCommand;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The parent of the transaction commands. Confined to one thread. */
@Command(
        name = "transaction",
        aliases = {"transactions", "txn"},
        description = "Inspect and abort transactions.",
        subcommands = {TransactionList.class, TransactionDescribe.class, TransactionAbort.class})
public final class TransactionCommand implements Callable<Integer> {

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() {
        throw VarveCommand.missingVerb(Objects.requireNonNull(spec).commandLine());
    }
}
