// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.PartitionName;
import io.varve.cli.ProtoJson;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.TransactionMessages;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List transactional ids and the state of their latest transactions.",
            "An id is listed until it has been idle for 7 days."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve transaction list --open",
            "  # Find the transactions that read_committed consumers of a partition wait for.",
            "  varve transaction list --partition orders:3"
        })
final class TransactionList implements Callable<Integer> {

    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Option(
            names = "--open",
            description = "List only transactions that are ongoing, or whose markers are still being written.")
    private boolean open;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "TOPIC:PARTITION",
            converter = PartitionName.Converter.class,
            description =
                    "List the transactions that are open in this partition according to its leader, with their first offsets.")
    private @Nullable PartitionName partition;

    TransactionList(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        TopicPartition only = partition == null ? null : partition.single();
        try (VarveClient client = connection.client(console)) {
            TransactionMessages calls = AdminMessages.of(client).transactionMessages();
            return only == null ? listIds(calls) : listPartition(calls, only);
        }
    }

    private int listIds(TransactionMessages calls) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .addAllStates(open ? TransactionReport.OPEN : List.of())
                .build();
        ListTransactionsResponse answer =
                connection.ask(console, () -> calls.listAll(request).join());
        console.print(
                output.json()
                        ? ProtoJson.of(answer) + "\n"
                        : TransactionReport.list(answer.getTransactionsList(), System.currentTimeMillis()));
        ItemFailures failures = new ItemFailures();
        failures.note(false, Error.getDefaultInstance()); // The printed part counts as a success.
        answer.getErrorsList().forEach(error -> failures.note(true, error));
        return failures.finish(output.json(), console);
    }

    private int listPartition(TransactionMessages calls, TopicPartition only) {
        ListOpenTransactionsResponse answer =
                connection.ask(console, () -> calls.listOpen(only).join());
        if (output.json()) {
            console.println(ProtoJson.of(answer));
        } else {
            PartitionTransactions found =
                    connection.ask(console, () -> PartitionTransactions.withIds(calls, only, answer));
            console.print(found.table(System.currentTimeMillis()));
        }
        return ExitStatus.OK.code();
    }
}
