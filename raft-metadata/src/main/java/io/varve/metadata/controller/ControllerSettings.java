// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import java.time.Duration;

/**
 * @param session the time without a heartbeat after which a node is fenced
 * @param compareInterval how often the images of all voters are compared, if anything changed
 */
public record ControllerSettings(Duration session, Duration compareInterval, SlowNodeSettings slowNodes) {

    public static final ControllerSettings DEFAULT =
            new ControllerSettings(Duration.ofSeconds(3), Duration.ofMinutes(1), SlowNodeSettings.DEFAULT);

    private static final int DIALS_PER_SESSION = 12;
    private static final Duration MIN_DIAL_TIMEOUT = Duration.ofMillis(250);

    public static ControllerSettings ofSession(Duration session) {
        return new ControllerSettings(session, DEFAULT.compareInterval(), DEFAULT.slowNodes());
    }

    public ControllerSettings with(SlowNodeSettings changed) {
        return new ControllerSettings(session, compareInterval, changed);
    }

    /** Returns how long a {@link BrokerPort#dial} waits for an answer. A longer session is taken as a sign of a slower network. */
    public Duration dialTimeout() {
        Duration share = session.dividedBy(DIALS_PER_SESSION);
        return share.compareTo(MIN_DIAL_TIMEOUT) < 0 ? MIN_DIAL_TIMEOUT : share;
    }

    /** Returns the interval between calls to {@link ControllerCore#tick}. */
    public Duration tick() {
        return session.dividedBy(FencingPolicy.PASSES_PER_SESSION);
    }
}
