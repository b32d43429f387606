// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

@Command(
        name = "group",
        aliases = "groups",
        description = "Inspect consumer groups and their lag, reset their offsets, and redrive their dead letters.",
        subcommands = {
            GroupList.class,
            GroupDescribe.class,
            GroupLag.class,
            GroupConfigs.class,
            GroupAlter.class,
            GroupReset.class,
            GroupDead.class,
            GroupRedrive.class,
            GroupRemoveMember.class,
            GroupDelete.class
        })
public final class GroupCommand extends ParentCommand {}
