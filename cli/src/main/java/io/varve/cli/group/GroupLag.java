// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.group;

import io.varve.cli.AdminCalls;
import io.varve.cli.WatchOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "lag",
        description = {
            "Show the committed offsets and the lag of consumer groups.",
            "For each partition, LAG is the number of records after the committed offset, and"
                    + " LAG-TIME is the age of the first of them."
        },
        footer = {"  varve group lag billing", "  varve group lag billing --watch"})
final class GroupLag extends GroupView {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(calls, GroupReport::lag));
    }
}
