// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.util.List;

/**
 * A leader's log at one moment, from which a link continues (X5) and for which a demotion waits (X21). <i>Immutable.</i>
 *
 * @param logEndOffset includes the batches that are staged but not written yet
 * @param openTransactions the transactions without a marker in the log, by first offset
 * @param isCommitted whether the whole log is committed, and no replica that could be elected has further records of an earlier epoch
 */
public record LeaderState(
        int leaderEpoch,
        WriteMode mode,
        long logStartOffset,
        long logEndOffset,
        long highWatermark,
        long lastStableOffset,
        List<OpenTransactions.Open> openTransactions,
        boolean isCommitted) {
    public LeaderState {
        openTransactions = List.copyOf(openTransactions);
    }
}
