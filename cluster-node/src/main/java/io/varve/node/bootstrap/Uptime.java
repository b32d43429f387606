// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import java.time.Duration;
import java.time.Instant;

/** The uptime of the process. */
final class Uptime {

    private Uptime() {}

    /** Returns the milliseconds since the process began, including the JVM's own start-up. */
    static long millis() {
        Instant now = Instant.now();
        return Duration.between(ProcessHandle.current().info().startInstant().orElse(now), now)
                .toMillis();
    }
}
