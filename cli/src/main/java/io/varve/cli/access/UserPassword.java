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

@Command(name = "password", description = "Give a user another password; without a name, yourself.")
final class UserPassword implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private NewPassword password = new NewPassword();

    @Parameters(arity = "0..1", paramLabel = "NAME", description = "Of the user.")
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
                    : RuleText.who(
                            connection.ask(console, () -> calls.whoAmI().join()).getPrincipal());
            SetUserRequest request = SetUserRequest.newBuilder()
                    .setName(who)
                    .setMustExist(true)
                    .addAllVerifiers(password.verifiers(console, who))
                    .build();
            connection.ask(console, () -> calls.setUser(request).join());
            console.println("changed the password of " + who + ": the one before is void");
        }
        return ExitStatus.OK.code();
    }
}
