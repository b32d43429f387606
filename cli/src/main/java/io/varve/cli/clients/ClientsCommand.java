// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.clients;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "client",
        aliases = "clients",
        description = "Show who is connected, and who wrote a record.",
        subcommands = {ClientList.class, ClientWriter.class})
public final class ClientsCommand extends ParentCommand {}
