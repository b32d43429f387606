// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.Console;
import io.varve.cli.ItemFailures;
import io.varve.cli.OutputOptions;
import io.varve.cli.Table;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.ErrorReason;

/** Prints the results of leader elections. Stateless. */
final class ElectionReport {

    private ElectionReport() {}

    /** Prints the results, and returns the exit code. A partition that already has the requested leader counts as a success. */
    static int print(ElectLeadersResponse answer, OutputOptions output, Console console) {
        ItemFailures failures = new ItemFailures();
        Table table = new Table("TOPIC", ">PARTITION", ">LEADER", ">EPOCH", "STATUS");
        for (ElectionResult result : answer.getResultsList()) {
            boolean unneeded = result.getError().getReason() == ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED;
            if (failures.note(result.hasError() && !unneeded, result.getError())) {
                table.row(
                        result.getTopic(),
                        result.getPartition(),
                        result.getLeader(),
                        result.getLeaderEpoch(),
                        unneeded ? "leads already" : "elected");
            }
        }
        return failures.finish(answer, table.render(), output.json(), console);
    }
}
