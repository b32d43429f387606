// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import java.time.Duration;

/**
 * When the controller marks a node as slow (P51). <i>Immutable.</i>
 *
 * @param threshold a shorter flush or round trip is never slow; zero disables the detection
 * @param recovery how long a node must be fast again before it loses its first mark
 */
public record SlowNodeSettings(Duration threshold, Duration recovery) {
    public static final SlowNodeSettings DEFAULT = ofThreshold(Duration.ofMillis(50));

    public static SlowNodeSettings ofThreshold(Duration threshold) {
        return new SlowNodeSettings(threshold, Duration.ofSeconds(15));
    }
}
