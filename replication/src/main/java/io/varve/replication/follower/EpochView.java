// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.follower;

import io.varve.replication.port.ReplicaLog;
import io.varve.replication.protocol.EpochPage;
import io.varve.storage.EpochEntry;
import java.util.List;

/**
 * A snapshot of a log's epoch chain. <i>Immutable.</i>
 *
 * @param chain the epochs, oldest first
 * @param logEndOffset the end of the last epoch
 */
record EpochView(List<EpochEntry> chain, long logEndOffset) {
    static EpochView of(ReplicaLog log) {
        return new EpochView(log.epochChain(), log.stagedEndOffset());
    }

    /** Returns the epoch of the record at {@code offset}, or 0 if the chain does not cover it. */
    int epochAt(long offset) {
        return EpochEntry.epochAt(chain, offset);
    }

    /** Returns the epoch of the last record. A later epoch without records does not count. */
    int lastEpoch() {
        return epochAt(logEndOffset - 1);
    }

    /** Returns the newest epochs below {@code epochsBelow}, as many as fit into one response. */
    EpochPage page(int epochsBelow) {
        int end = chain.size();
        while (end > 0 && chain.get(end - 1).leaderEpoch() >= epochsBelow) {
            end--;
        }
        int begin = Math.max(0, end - EpochPage.MAX_ENTRIES);
        long endOffset = end < chain.size() ? chain.get(end).startOffset() : logEndOffset;
        return new EpochPage(chain.subList(begin, end), endOffset, begin == 0);
    }
}
