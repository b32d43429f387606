// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.Isolation;
import io.varve.client.OutOfRange;
import io.varve.client.Start;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a consumer. <i>Immutable.</i>
 *
 * @param group null for a consumer without a group
 */
public record ConsumerSettings(
        Start start,
        OutOfRange outOfRange,
        int maxPollRecords,
        long prefetchBytes,
        Isolation isolation,
        @Nullable MembershipSettings group) {
    public ConsumerSettings {
        Checks.range("maxPollRecords", maxPollRecords, 1, Integer.MAX_VALUE);
        Checks.range("prefetch (bytes)", prefetchBytes, 1, 1L << 40);
    }

    public boolean readsCommitted() {
        return isolation == Isolation.READ_COMMITTED;
    }
}
