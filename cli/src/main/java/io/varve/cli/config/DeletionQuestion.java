// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import java.io.IOException;
import picocli.CommandLine.Option;

/**
 * The {@code -y} option of the commands that change topic configs (D2). Unlike a {@link Confirmation}, it never stops a script, because earlier
 * releases did not ask. Confined to the thread of the command.
 */
public final class DeletionQuestion {
    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask before a change that can delete more than half of a topic's records. Without a"
                    + " terminal, and with JSON output, the command only warns.")
    private boolean yes;

    /** Prints what the change deletes, and returns whether to go on. */
    public boolean permits(ConfigChangeRequest change, AdminCalls calls, boolean json) throws IOException {
        boolean isLarge = change.reportDeletions(calls);
        return !isLarge
                || change.dryRun()
                || yes
                || json
                || !calls.console().canAsk()
                || Confirmation.ask(calls.console(), "");
    }
}
