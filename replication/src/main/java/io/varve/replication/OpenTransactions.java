// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.util.List;

/**
 * The transactions that have records in a partition but no committed marker, at one moment. <i>Immutable.</i>
 *
 * @param transactions in the order of their first offsets
 */
public record OpenTransactions(List<Open> transactions, long lastStableOffset, long highWatermark) {
    /** @param startMillis when this replica received the first record, in milliseconds since 1970 */
    public record Open(long producerId, short producerEpoch, long firstOffset, long startMillis) {}
}
