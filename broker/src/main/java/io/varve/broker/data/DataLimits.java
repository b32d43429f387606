// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.time.Duration;

/**
 * How much memory clients can make the node hold, and for how long. <i>Immutable.</i>
 *
 * @param maxBatchBytes the largest batch that any topic may allow
 * @param produceBudgetBytes batches that were received and not yet acknowledged, for the whole node
 * @param readBudgetBytes batches that were read and not yet taken by a socket, for the whole node
 * @param connectionBytes the most of either budget that one connection or stream may start to use
 * @param readersMax partitions that are being read, summed over all clients
 * @param stallTimeout a client that takes none of the bytes that wait for it is disconnected after this time
 * @param contendedStallTimeout the same while other clients wait for the budget
 */
public record DataLimits(
        int maxBatchBytes,
        long produceBudgetBytes,
        long readBudgetBytes,
        long connectionBytes,
        int readersMax,
        Duration stallTimeout,
        Duration contendedStallTimeout) {

    /** With the default limits per connection. A large node allows a connection more, which a long round trip needs. */
    public DataLimits(int maxBatchBytes, long produceBudgetBytes, long readBudgetBytes) {
        this(
                maxBatchBytes,
                produceBudgetBytes,
                readBudgetBytes,
                Math.max(16L << 20, Math.min(32L << 20, Math.min(produceBudgetBytes, readBudgetBytes) / 4)),
                200_000,
                Duration.ofSeconds(60),
                Duration.ofSeconds(10));
    }
}
