// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import java.util.List;

/**
 * The committed batches that one permitted loss gave up. <i>Immutable.</i>
 *
 * @param epoch the leader epoch of the unclean election that announced it
 */
record Loss(long fromOffset, long endOffset, int epoch, List<BatchSeen> batches) {
    /** Whether it gave up the record at this offset, which was appended or seen in this leader epoch. */
    boolean covers(long offset, int leaderEpoch) {
        return offset >= fromOffset && offset < endOffset && leaderEpoch < epoch;
    }
}
