// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import picocli.CommandLine.Command;

@Command(
        name = "describe",
        aliases = "get",
        description = "Show the members of consumer groups and their assigned partitions.",
        footer = {"  varve group describe billing"})
final class GroupDescribe extends GroupView {
    @Override
    protected int run() {
        return show(connect(), GroupReport::members);
    }
}
