// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.DescribeTransactionsResponse;
import io.varve.proto.v1.TransactionDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = {
            "Show a transactional id's producer and its latest transaction.",
            "An ongoing transaction is shown with its partitions. A transaction that is being committed or aborted is shown with the partitions that"
                    + " still lack its marker, and the reason."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve transaction describe billing-7"})
final class TransactionDescribe implements Callable<Integer> {

    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(paramLabel = "ID", arity = "1..*", description = "The transactional ids.")
    private List<String> ids = List.of();

    TransactionDescribe(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        DescribeTransactionsResponse answer;
        try (VarveClient client = connection.client(console)) {
            answer = connection.ask(
                    console,
                    () -> AdminMessages.of(client)
                            .transactionMessages()
                            .describe(ids)
                            .join());
        }
        ItemFailures failures = new ItemFailures();
        List<String> reports = new ArrayList<>();
        for (TransactionDescription one : answer.getTransactionsList()) {
            if (failures.note(one.hasError(), one.getError())) {
                reports.add(TransactionReport.describe(one, System.currentTimeMillis()));
            }
        }
        if (!output.json()) {
            console.print(String.join("\n", reports));
        } else if (!reports.isEmpty() || ids.size() > 1) {
            console.println(ProtoJson.of(answer));
        }
        return failures.finish(output.json(), console);
    }
}
