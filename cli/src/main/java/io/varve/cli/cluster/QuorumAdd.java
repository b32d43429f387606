// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.OutputOptions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "add",
        description = {
            "Add a voter to the metadata quorum.",
            "The command returns when the node has caught up and is a voter."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve quorum add 4"})
final class QuorumAdd implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(paramLabel = "NODE", description = "The id of a running node that is not a voter.")
    private int node;

    QuorumAdd(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        return VoterChange.run(console, connection, output, 0, node);
    }
}
