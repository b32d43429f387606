// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * The state of the partition on a node that rejects a message. <i>Immutable.</i>
 *
 * @param leaderEpoch the newest leader epoch that the node knows, or 0
 * @param logEndOffset the end of the node's log, or -1 if it is not reported
 * @param lastEpoch the epoch of the last record in that log, or 0
 */
public record FollowerPosition(int leaderEpoch, long logEndOffset, int lastEpoch) {
    /** Returns a position for a node that has no log, or that did not inspect it. */
    public static FollowerPosition withoutLog(int leaderEpoch) {
        return new FollowerPosition(leaderEpoch, -1, 0);
    }
}
