// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.io.IOException;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The {@code -y} option of destructive commands. Confined to the thread of the command. */
public final class Confirmation {
    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation. Required when the command does not run in a terminal.")
    private boolean yes;

    /** Returns whether {@code -y} is set. */
    public boolean isPreset() {
        return yes;
    }

    /** Returns whether {@code -y} is set or the user confirms the plan. Throws a usage error if it would have to ask without a terminal. */
    public boolean given(Console console, String plan) throws IOException {
        if (yes) {
            return true;
        }
        if (!console.canAsk()) {
            throw CommandFailure.usage(
                    plan + " This needs confirmation, but there is no terminal.", "add -y to confirm");
        }
        return ask(console, plan + " ");
    }

    /** Asks on the terminal whether to continue. */
    public static boolean ask(Console console, String preamble) throws IOException {
        console.err().print(preamble + "Continue? [y/N] ");
        console.err().flush();
        StringBuilder answer = new StringBuilder();
        for (int c = console.in().read(); c != '\n' && c >= 0; c = console.in().read()) {
            answer.append((char) c);
        }
        return answer.toString().strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
