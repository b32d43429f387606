// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.Confirmation;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        aliases = "rm",
        description = {
            "Remove a voter from the metadata quorum.",
            "The node keeps its partition replicas and continues as an observer."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve quorum remove 4"})
final class QuorumRemove implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NODE", description = "The node id of the voter.")
    private int node;

    QuorumRemove(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        String plan = "This removes node " + node + " from the voters; a smaller quorum may tolerate fewer failures.";
        if (!confirmation.given(console, plan)) {
            console.println("nothing was done");
            return ExitStatus.OK.code();
        }
        return VoterChange.run(console, connection, output, node, 0);
    }
}
