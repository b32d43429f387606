// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.Units;
import picocli.CommandLine.Option;

/** {@code --throttle} of commands that move replicas. Confined to the thread of the command. */
public final class ThrottleOption {
    @Option(
            names = "--throttle",
            paramLabel = "RATE",
            converter = Units.PerSecond.class,
            description = "Limit the rate at which each leader sends data for reassignments, such as 50MB/s. The"
                    + " throttle is removed when the reassignment ends (default: unlimited).")
    private long bytesPerSecond;

    public long bytesPerSecond() {
        return bytesPerSecond;
    }
}
