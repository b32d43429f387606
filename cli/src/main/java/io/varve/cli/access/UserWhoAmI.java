// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.WhoAmIResponse;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "whoami",
        description = "Show the principal that you are authenticated as.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve user whoami"})
final class UserWhoAmI implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    UserWhoAmI(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            WhoAmIResponse me = connection.ask(
                    console,
                    () -> AdminMessages.of(client).securityMessages().whoAmI().join());
            console.println(AclSyntax.who(me.getPrincipal()) + (me.getSuperUser() ? ", a super user" : ""));
        }
        return ExitStatus.OK.code();
    }
}
