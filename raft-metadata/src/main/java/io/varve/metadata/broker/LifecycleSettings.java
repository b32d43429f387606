// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import java.time.Duration;

/**
 * @param heartbeat the heartbeat interval
 * @param session the time without a heartbeat after which the controller fences a node
 * @param leave how long a stopping node waits for the controller to move its leaderships
 * @param flush how long the final flush may take before the process exits without a clean-shutdown marker
 */
public record LifecycleSettings(Duration heartbeat, Duration session, Duration leave, Duration flush) {

    public static final LifecycleSettings DEFAULT = of(Duration.ofMillis(500), Duration.ofSeconds(3));

    public static LifecycleSettings of(Duration heartbeat, Duration session) {
        return new LifecycleSettings(heartbeat, session, session.multipliedBy(5), session.multipliedBy(10));
    }

    /** Returns the lease duration. It is shorter than the session, so a node considers itself isolated before it is fenced. */
    long leaseNanos() {
        return session.toNanos() / 10 * 8;
    }

    /** Returns how long to wait for a heartbeat response before trying the next voter. */
    long silenceNanos() {
        return 2 * heartbeat.toNanos();
    }

    /** Returns the timeout of a registration, which includes a commit. */
    long registrationNanos() {
        return session.toNanos() / 3 * 2;
    }

    /** Returns the delay before the next voter is tried. */
    long retryNanos() {
        return heartbeat.toNanos() / 5;
    }

    /** Returns how long to retry a duplicate registration. A node with a replaced disk is refused until its old session expires. */
    long duplicateNanos() {
        return 2 * session.toNanos();
    }
}
