// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Instant;
import java.util.List;

/**
 * The transactions that are open in one partition, according to its leader. <i>Immutable.</i>
 *
 * @param transactions the 1,000 oldest, in the order of their first offsets
 * @param lastStableOffset the offset below which every transaction has ended
 */
public record OpenTransactions(List<Entry> transactions, long lastStableOffset, long highWatermark) {
    public OpenTransactions {
        transactions = List.copyOf(transactions);
    }

    /**
     * A transaction that has records in the partition, but no marker yet.
     *
     * @param firstOffset the offset of its first record in the partition
     * @param start when the partition received that record
     */
    public record Entry(long producerId, int producerEpoch, long firstOffset, Instant start) {}
}
