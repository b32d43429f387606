// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

/** The parent of the transaction commands. Confined to one thread. */
@Command(
        name = "transaction",
        aliases = {"transactions", "txn"},
        description = "Inspect and abort transactions.",
        subcommands = {TransactionList.class, TransactionDescribe.class, TransactionAbort.class})
public final class TransactionCommand extends ParentCommand {}
