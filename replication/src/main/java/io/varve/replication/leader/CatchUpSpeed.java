// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import org.jspecify.annotations.Nullable;

/** Measures a follower's recent catch-up rate, over the current window and the previous one. <i>Confined to the partition loop.</i> */
final class CatchUpSpeed {
    private static final long WINDOW_NANOS = 10_000_000_000L;

    private record Window(long fromNanos, long initialLag) {}

    private @Nullable Window previous;
    private @Nullable Window current;
    private long previousBytes;
    private long bytes;

    /** Resets the measurement when the follower starts or finishes catching up. */
    void clear() {
        previous = null;
        current = null;
        previousBytes = 0;
        bytes = 0;
    }

    /**
     * Records bytes that the follower has acknowledged.
     *
     * @param lag the number of records that it still lacks
     */
    void add(long ackedBytes, long lag, long nowNanos) {
        if (current == null) {
            current = new Window(nowNanos, lag); // The time that these bytes took is unknown.
            return;
        }
        bytes += ackedBytes;
        if (nowNanos - current.fromNanos() >= WINDOW_NANOS) {
            previous = current;
            previousBytes = bytes;
            current = new Window(nowNanos, lag);
            bytes = 0;
        }
    }

    FollowerView.@Nullable CatchUp view() {
        Window first = previous == null ? current : previous;
        return first == null
                ? null
                : new FollowerView.CatchUp(previousBytes + bytes, first.fromNanos(), first.initialLag());
    }
}
