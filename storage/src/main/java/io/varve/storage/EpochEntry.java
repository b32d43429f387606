// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.List;

/**
 * One entry of an epoch chain. The records from {@code startOffset} up to the start of the next entry were appended in {@code leaderEpoch}.
 *
 * <p><i>Immutable.</i>
 */
public record EpochEntry(int leaderEpoch, long startOffset) {
    /** Returns the leader epoch of the record at {@code offset}, or 0 if the chain, which is ordered oldest first, does not cover it. */
    public static int epochAt(List<EpochEntry> chain, long offset) {
        for (int i = chain.size() - 1; i >= 0; i--) { // nearly all lookups are for the newest epoch
            if (chain.get(i).startOffset() <= offset) {
                return chain.get(i).leaderEpoch();
            }
        }
        return 0;
    }
}
