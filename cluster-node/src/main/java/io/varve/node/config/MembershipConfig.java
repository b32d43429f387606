// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.metadata.controller.SlowNodeSettings;
import java.time.Duration;

/**
 * How the controller knows that a node lives. <i>Immutable.</i>
 *
 * @param heartbeatInterval between two signs of life
 * @param sessionTimeout without a sign of life for so long, a node is fenced; above the interval
 * @param slowThreshold a shorter flush or round trip never makes a node slow; zero disables the detection
 */
public record MembershipConfig(Duration heartbeatInterval, Duration sessionTimeout, Duration slowThreshold) {
    public MembershipConfig(Duration heartbeatInterval, Duration sessionTimeout) {
        this(heartbeatInterval, sessionTimeout, SlowNodeSettings.DEFAULT.threshold());
    }
}
