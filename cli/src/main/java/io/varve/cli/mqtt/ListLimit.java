// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import picocli.CommandLine.Option;

/** {@code --limit} of the lists that can be long. Confined to one thread. */
final class ListLimit {
    @Option(
            names = {"-n", "--limit"},
            paramLabel = "N",
            converter = Units.Count.class,
            description = "List only the first N entries (default: all).")
    private long limit = Integer.MAX_VALUE;

    int value() {
        if (limit < 1) {
            throw CommandFailure.usage("--limit must be at least 1, not " + limit, "omit it to list all entries");
        }
        return (int) Math.min(Integer.MAX_VALUE, limit);
    }
}
