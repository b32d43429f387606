// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

/**
 * One node's part of a link, for metrics. The counters begin when the node starts or the link is created. <i>Immutable.</i>
 *
 * @param lagOffsets the sum over the partitions that the node leads
 * @param lagMillis the longest time since one of them was caught up, apart from those that are paused
 * @param pausedTopics of the whole link
 */
public record FetchTotals(
        long copiedBytes, long skippedOffsets, long sourceErrors, long lagOffsets, long lagMillis, int pausedTopics) {
    public static final FetchTotals NONE = new FetchTotals(0, 0, 0, 0, 0, 0);
}
