// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import static io.varve.proto.v1.TransactionServiceGrpc.getDescribeTransactionsMethod;

import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DescribeTransactionsRequest;
import io.varve.proto.v1.DescribeTransactionsResponse;
import io.varve.proto.v1.TransactionDescription;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = {
            "Show a transactional id's producer and its latest transaction.",
            "An ongoing transaction is shown with its partitions. A transaction that is being committed or aborted is shown with the partitions that"
                    + " still lack its marker, and the reason."
        },
        footer = {"  varve transaction describe billing-7"})
final class TransactionDescribe extends ReportCommand {
    @Parameters(paramLabel = "ID", arity = "1..*", description = "The transactional ids.")
    private List<String> ids = List.of();

    @Override
    protected int run() {
        var request = DescribeTransactionsRequest.newBuilder().addAllTransactionalIds(ids);
        DescribeTransactionsResponse answer = connect().call(getDescribeTransactionsMethod(), request.build());
        return printReports(
                answer,
                answer.getTransactionsList(),
                TransactionDescription::getError,
                one -> TransactionReport.describe(one, System.currentTimeMillis()));
    }
}
