// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;

/**
 * When a {@link BatchListener} is called. <i>Immutable.</i>
 *
 * @param maxRecords the most records in one call, from 1 to 100,000
 * @param maxWait how long the first record waits for the others, up to a minute
 */
public record Batching(int maxRecords, Duration maxWait) {
    public Batching {
        if (maxRecords < 1 || maxRecords > 100_000) {
            throw new IllegalArgumentException(
                    "a batch has up to " + maxRecords + " records, but that must be from 1 to 100,000");
        }
        if (maxWait.isNegative() || maxWait.compareTo(Duration.ofMinutes(1)) > 0) {
            throw new IllegalArgumentException(
                    "a batch waits for " + maxWait.toMillis() + " ms, but that must be from 0 to 60,000");
        }
    }
}
