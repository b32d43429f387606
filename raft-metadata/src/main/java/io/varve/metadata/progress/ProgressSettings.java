// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

import java.time.Duration;

/**
 * The periods of the stall detection. They grow with the session timeout, and do not shrink below their defaults. <i>Immutable.</i>
 *
 * @param judges false if no node is ever found stalled; a node then still notices that it is cut off
 */
public record ProgressSettings(long sessionNanos, boolean judges) {
    public static final ProgressSettings DEFAULT = new ProgressSettings(3_000_000_000L, true);

    public static ProgressSettings of(Duration session, boolean judges) {
        return new ProgressSettings(Math.max(session.toNanos(), DEFAULT.sessionNanos), judges);
    }

    /** The interval of the observations, and the shortest wait that is reported. */
    public long tickNanos() {
        return sessionNanos / 12;
    }

    /** The shortest wait that counts as a stall, and the age at which a report expires. */
    public long stallNanos() {
        return sessionNanos / 2;
    }

    /** Returns how long the reports must point at the same node. Nodes that stall together notice it at different times. */
    long confirmNanos() {
        return sessionNanos / 6 - tickNanos() / 4;
    }
}
