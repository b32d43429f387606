// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import static io.varve.proto.v1.TransactionServiceGrpc.getListOpenTransactionsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List transactional ids and the state of their latest transactions.",
            "An id is listed until it has been idle for 7 days."
        },
        footer = {
            "  varve transaction list --open",
            "  # Find the transactions that read_committed consumers of a partition wait for.",
            "  varve transaction list --partition orders:3"
        })
final class TransactionList extends ReportCommand {
    @Option(
            names = "--open",
            description = "List only transactions that are ongoing, or whose markers are still being written.")
    private boolean open;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "TOPIC:PARTITION",
            description =
                    "List the transactions that are open in this partition according to its leader, with their first offsets.")
    private @Nullable PartitionName partition;

    @Override
    protected int run() {
        TopicPartition only = partition == null ? null : partition.single();
        AdminCalls calls = connect();

        return only == null ? listIds(calls) : listPartition(calls, only);
    }

    private int listIds(AdminCalls calls) {
        ListTransactionsRequest request = ListTransactionsRequest.newBuilder()
                .addAllStates(open ? TransactionReport.OPEN : List.of())
                .build();
        ListTransactionsResponse answer = calls.fetch(admin -> Pages.transactions(admin, request));
        print(answer, () -> TransactionReport.list(answer.getTransactionsList(), System.currentTimeMillis()));
        if (answer.getTransactionsCount() == 0) {
            calls.noteFiltered("transactional-id");
        }
        return ItemFailures.ofPartialList(answer.getErrorsList()).finish(output.json(), console());
    }

    private int listPartition(AdminCalls calls, TopicPartition only) {
        ListOpenTransactionsResponse answer =
                calls.call(getListOpenTransactionsMethod(), Requests.listOpenTransactions(only));
        print(
                answer,
                () -> calls.await(() -> PartitionTransactions.withIds(calls.messages(), only, answer))
                        .table(System.currentTimeMillis()));
        return ExitStatus.OK.code();
    }
}
