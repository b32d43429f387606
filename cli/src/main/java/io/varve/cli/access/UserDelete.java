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

@Command(
        name = "delete",
        aliases = "rm",
        description = "Delete a user and the user's ACLs.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve user delete billing", "  varve user delete billing --keep-rules -y"})
final class UserDelete implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name = "";

    @Option(names = "--keep-rules", description = "Keep the user's ACLs. They apply to the next user with this name.")
    private boolean keepRules;

    UserDelete(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        String plan = "This deletes the user " + name + (keepRules ? "." : " and the user's ACLs.");
        if (!confirmation.given(console, plan)) {
            console.println("nothing was done");
            return ExitStatus.OK.code();
        }
        connection.askSecurity(console, calls -> calls.deleteUser(name, keepRules));
        console.println("deleted " + name);
        return ExitStatus.OK.code();
    }
}
