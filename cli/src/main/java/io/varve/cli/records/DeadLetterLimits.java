// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** The options that say how many dead letters of a queue or a group are listed. Confined to one thread. */
public final class DeadLetterLimits {
    /** A table is held in memory until its columns are known. */
    private static final long MAX_ROWS = 100_000;

    @Option(names = "--all", description = "Include the dead letters that a redrive has handled or skipped.")
    private boolean all;

    @Option(
            names = {"-n", "--num"},
            paramLabel = "N",
            defaultValue = "100",
            converter = Units.Count.class,
            description = "List at most N dead letters (default: ${DEFAULT-VALUE}).")
    private long limit;

    public boolean all() {
        return all;
    }

    /** @throws CommandFailure if a table cannot have that many rows */
    public long limit(boolean json) {
        if (limit > MAX_ROWS && !json) {
            throw CommandFailure.usage(
                    "a table has at most " + Units.grouped(MAX_ROWS) + " rows, not " + Units.grouped(limit),
                    "add -o json");
        }
        return limit;
    }

    /** Passes a note to the consumer if the listing has ended at the limit. */
    public void noteIfReached(long listed, Consumer<String> note) {
        if (listed == limit) {
            note.accept("stopped after " + Units.grouped(limit) + "; raise -n to list more");
        }
    }
}
