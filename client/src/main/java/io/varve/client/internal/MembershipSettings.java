// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;

/**
 * The group settings of a consumer. <i>Immutable.</i>
 *
 * @param instanceId the instance id of a static member; otherwise empty
 */
public record MembershipSettings(String id, String instanceId, boolean autoCommit, Duration maxPollInterval) {
    public MembershipSettings {
        Checks.range("maxPollInterval (ms)", maxPollInterval.toMillis(), 1, Integer.MAX_VALUE);
    }
}
