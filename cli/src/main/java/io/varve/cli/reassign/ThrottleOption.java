// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.Units;
import picocli.CommandLine.Option;

/** {@code --throttle} of commands that move replicas. Confined to the thread of the command. */
public final class ThrottleOption {
    @Option(
            names = "--throttle",
            paramLabel = "SIZE",
            converter = Units.PerSecond.class,
            description =
                    "How much each leader sends for moves in a second, such as 50MB; ends with the move (default: as"
                            + " much as it can).")
    private long bytesPerSecond;

    public long bytesPerSecond() {
        return bytesPerSecond;
    }
}
