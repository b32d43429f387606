// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.OutputOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        aliases = "get",
        description = "Show the members of consumer groups and their assigned partitions.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve group describe billing"})
final class GroupDescribe implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Parameters(paramLabel = "GROUP", arity = "1..*", description = "The group ids.")
    private List<String> names = List.of();

    GroupDescribe(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            return GroupPrinter.show(console, connection, client, names, output.json(), GroupReport::members);
        }
    }
}
