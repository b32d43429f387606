// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getListUsersMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.ListUsersResponse;
import io.varve.proto.v1.UserListing;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = "List all users.",
        footer = {"  varve user list"})
final class UserList extends ReportCommand {
    @Override
    protected int run() {
        ListUsersResponse users = connect().call(getListUsersMethod());
        Table table = new Table("USER", "SUPER", "LOGS IN BY");
        for (UserListing user : users.getUsersList()) {
            table.row(
                    user.getName(),
                    user.getSuperUser() ? "yes" : "-",
                    user.getMechanismsCount() == 0 ? "-" : String.join(", ", user.getMechanismsList()));
        }
        print(users, table::render);
        return ExitStatus.OK.code();
    }
}
