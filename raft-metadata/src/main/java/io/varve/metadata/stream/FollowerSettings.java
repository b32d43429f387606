// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.stream;

import java.time.Duration;

/**
 * @param silence how long a voter may be silent, or behind its follower, before the next one is tried
 * @param catchUpTimeout how long a voter has to deliver an index on which another node already acts
 * @param backoff the delay after all voters have failed; it doubles with each such round
 * @param maxBackoff the upper limit of that delay
 */
public record FollowerSettings(Duration silence, Duration catchUpTimeout, Duration backoff, Duration maxBackoff) {

    public static final FollowerSettings DEFAULT = new FollowerSettings(
            Duration.ofSeconds(2), Duration.ofMillis(200), Duration.ofMillis(100), Duration.ofSeconds(1));
}
