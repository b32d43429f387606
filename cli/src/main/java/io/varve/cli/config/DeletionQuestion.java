// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import java.io.IOException;
import picocli.CommandLine.Mixin;

/** The {@code -y} option of the commands that change topic configs. Confined to the thread of the command. */
public final class DeletionQuestion {

    @Mixin
    private Confirmation confirmation = new Confirmation();

    /** Prints what the change deletes, and returns whether to go on. */
    public boolean permits(ConfigChangeRequest change, AdminCalls calls, boolean json) throws IOException {
        boolean deletes = change.reportDeletions(calls);
        if (change.dryRun() || confirmation.isPreset()) {
            return true;
        }
        RetentionUnit.require(change.set(), deletes ? ", and add -y to confirm the deletion" : "");
        return !deletes || confirmation.given(calls.console(), "The change can delete records.");
    }
}
