// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.Table;
import io.varve.client.internal.messages.AccessMessages;
import io.varve.proto.v1.ListUsersResponse;
import io.varve.proto.v1.UserListing;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all users.",
        footerHeading = "%nExamples:%n",
        footer = {"  varve user list"})
final class UserList implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    UserList(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        ListUsersResponse users = connection.askSecurity(console, AccessMessages::users);
        if (output.json()) {
            console.println(ProtoJson.of(users));
            return ExitStatus.OK.code();
        }
        Table table = new Table("USER", "SUPER", "LOGS IN BY");
        for (UserListing user : users.getUsersList()) {
            table.row(
                    user.getName(),
                    user.getSuperUser() ? "yes" : "-",
                    user.getMechanismsCount() == 0 ? "-" : String.join(", ", user.getMechanismsList()));
        }
        console.print(table.render());
        return ExitStatus.OK.code();
    }
}
