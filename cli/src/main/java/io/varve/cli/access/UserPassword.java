// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.SetUserRequest;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "password",
        description = "Change the password of a user.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  # Change your own password.",
            "  varve user password",
            "  varve user password billing --new-password-file billing.password"
        })
final class UserPassword implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private NewPassword password = new NewPassword();

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "The user name (default: the user that runs this command).")
    private @Nullable String name;

    UserPassword(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        try (VarveClient client = connection.client(console)) {
            AccessMessages calls = AdminMessages.of(client).securityMessages();
            String who = name != null
                    ? name
                    : AclSyntax.who(
                            connection.ask(console, () -> calls.whoAmI().join()).getPrincipal());
            SetUserRequest request = SetUserRequest.newBuilder()
                    .setName(who)
                    .setMustExist(true)
                    .addAllVerifiers(password.verifiers(console, who))
                    .build();
            connection.ask(console, () -> calls.setUser(request).join());
            console.println("changed the password of " + who + "; the old password is no longer valid");
        }
        return ExitStatus.OK.code();
    }
}
