// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The group settings of a consumer. <i>Immutable.</i>
 *
 * @param instanceId the instance id of a static member; otherwise empty
 * @param commitEvery the interval of automatic commits; null for none
 */
public record MembershipSettings(
        String id, String instanceId, @Nullable Duration commitEvery, Duration maxPollInterval) {
    public MembershipSettings {
        Checks.range("maxPollInterval (ms)", maxPollInterval.toMillis(), 1, Integer.MAX_VALUE);
    }
}
