// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import java.util.List;

/**
 * The settings of a {@link WorkerCore}. <i>Immutable.</i>
 *
 * @param renewNanos for how long the lock of a started record is renewed; 0 if the application renews its own locks
 * @param ackTimeoutNanos for how long a decision is repeated
 */
public record WorkerSettings(
        String queue,
        List<String> topics,
        int prefetchRecords,
        long prefetchBytes,
        long renewNanos,
        long ackTimeoutNanos) {}
