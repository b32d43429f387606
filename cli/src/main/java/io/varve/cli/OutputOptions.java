// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import picocli.CommandLine.Option;

/** The {@code -o} option, which selects text or JSON output. Confined to the thread of the command. */
public final class OutputOptions {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|json",
            defaultValue = "table",
            description = "Print text for people, or JSON for scripts (default: ${DEFAULT-VALUE}).")
    private OutputStyle style = OutputStyle.TABLE;

    public boolean json() {
        return style == OutputStyle.JSON;
    }
}
