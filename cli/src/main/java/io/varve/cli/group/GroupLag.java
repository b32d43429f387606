// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.OutputOptions;
import io.varve.cli.WatchOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "lag",
        description = {
            "Show the committed offsets and the lag of consumer groups.",
            "For each partition, LAG is the number of records after the committed offset, and"
                    + " LAG-TIME is the age of the first of them."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve group lag billing", "  varve group lag billing --watch"})
final class GroupLag implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The group ids.")
    private List<String> names = List.of();

    GroupLag(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            return watch.run(
                    console,
                    () -> GroupPrinter.show(console, connection, client, names, output.json(), GroupReport::lag));
        }
    }
}
