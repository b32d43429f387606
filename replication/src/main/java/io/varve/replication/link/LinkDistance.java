// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.link;

/** Estimates a link's round trip without its queues, and the window that a partition needs on it (P58). <i>Confined</i> to its {@link PeerLink}. */
final class LinkDistance {
    /** The smallest window covers this round trip, which makes 500 MiB/s of 4 MiB. */
    private static final long NANOS_PER_WINDOW = 8_000_000;

    /** The estimate falls at once, and rises by at most 50 ms per second. */
    private static final int RISE_DIVISOR = 20;

    private long shortestNanos = -1;
    private long updatedNanos;

    void answered(long sentNanos, long nowNanos) {
        long nanos = nowNanos - sentNanos;
        shortestNanos =
                shortestNanos < 0 ? nanos : Math.min(nanos, shortestNanos + (nowNanos - updatedNanos) / RISE_DIVISOR);
        updatedNanos = nowNanos;
    }

    int windowFactor(LinkSettings.Limits limits) {
        return (int) Math.min(limits.windowFactorMax(), 1 + Math.max(0, shortestNanos) / NANOS_PER_WINDOW);
    }
}
