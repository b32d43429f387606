// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.Confirmation;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", aliases = "rm", description = "Delete a user, and the rules that name them.")
final class UserDelete implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "Of the user.")
    private String name = "";

    @Option(names = "--keep-rules", description = "They count for the next user of this name.")
    private boolean keepRules;

    UserDelete(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        String plan = "This deletes the user " + name + (keepRules ? "." : " and the rules that name them.");
        if (!confirmation.given(console, plan)) {
            console.println("nothing was done");
            return ExitStatus.OK.code();
        }
        connection.askSecurity(console, calls -> calls.deleteUser(name, keepRules));
        console.println("deleted " + name);
        return ExitStatus.OK.code();
    }
}
