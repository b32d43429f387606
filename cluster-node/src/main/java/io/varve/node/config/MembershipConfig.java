// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.metadata.controller.SlowNodeSettings;
import io.varve.metadata.progress.ProgressSettings;
import java.time.Duration;

/**
 * The settings by which the controller detects failed and slow nodes. <i>Immutable.</i>
 *
 * @param sessionTimeout the time without a heartbeat after which a node is fenced; longer than the heartbeat interval
 * @param slowThreshold a shorter flush or round trip never makes a node slow; zero disables the detection
 */
public record MembershipConfig(Duration heartbeatInterval, Duration sessionTimeout, Duration slowThreshold) {
    public MembershipConfig(Duration heartbeatInterval, Duration sessionTimeout) {
        this(heartbeatInterval, sessionTimeout, SlowNodeSettings.DEFAULT.threshold());
    }

    /** Returns the factor for the timeouts of replication and Raft, which suit the default session timeout and grow with a longer one. */
    public double timeoutFactor() {
        return Math.max(1, (double) sessionTimeout.toNanos() / ProgressSettings.DEFAULT.sessionNanos());
    }
}
