// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "quota",
        aliases = "quotas",
        description = "Manage the quotas of users, client ids and topic prefixes.",
        subcommands = {QuotaSet.class, QuotaList.class, QuotaPrefixCommand.class})
public final class QuotaCommand extends ParentCommand {}
