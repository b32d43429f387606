// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.List;

/**
 * A fetch from one broker. As in Kafka, the first batch of the first partition that has records is returned even if it exceeds the limits.
 *
 * @param lane selects the connection, from 0 to {@link Source#LANES} - 1
 * @param positions in the order in which the broker fills the response; each partition at most once
 * @param maxBytes of records in the response. The source lowers it to what the node's pool can hold.
 * @param maxWaitMillis how long the broker waits if it has no records
 * @param readCommitted whether the records end at the last stable offset, and the response lists the aborted transactions
 * @param wantsArrivals whether a Varve source should say when its batches arrived (X29)
 */
public record Fetch(
        int broker,
        int lane,
        List<Position> positions,
        int maxBytes,
        int maxWaitMillis,
        boolean readCommitted,
        boolean wantsArrivals) {

    public record Position(SourcePartition partition, long offset, int maxBytes) {}
}
