// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "user",
        aliases = "users",
        description = "Manage users and passwords (authentication).",
        subcommands = {UserCreate.class, UserPassword.class, UserList.class, UserDelete.class, UserWhoAmI.class})
public final class UserCommand extends ParentCommand {}
