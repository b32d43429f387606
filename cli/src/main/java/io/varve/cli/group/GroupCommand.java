// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "group",
        aliases = "groups",
        description = "Inspect consumer groups and their lag, and reset their offsets.",
        subcommands = {
            GroupList.class,
            GroupDescribe.class,
            GroupLag.class,
            GroupReset.class,
            GroupRemoveMember.class,
            GroupDelete.class
        })
public final class GroupCommand extends ParentCommand {}
