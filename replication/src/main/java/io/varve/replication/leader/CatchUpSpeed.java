// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import org.jspecify.annotations.Nullable;

/** Measures a follower's recent catch-up rate, over the current window and the previous one. <i>Confined to the partition loop.</i> */
final class CatchUpSpeed {
    private static final long SPAN_NANOS = 10_000_000_000L;

    private record Span(long fromNanos, long lagThen) {}

    private @Nullable Span before;
    private @Nullable Span now;
    private long bytesBefore;
    private long bytes;

    /** Resets the measurement when the follower starts or finishes catching up. */
    void clear() {
        before = null;
        now = null;
        bytesBefore = 0;
        bytes = 0;
    }

    /**
     * Records bytes that the follower has acknowledged.
     *
     * @param lag the number of records that it still lacks
     */
    void got(long gotBytes, long lag, long nowNanos) {
        if (now == null) {
            now = new Span(nowNanos, lag); // The time that these bytes took is unknown.
            return;
        }
        bytes += gotBytes;
        if (nowNanos - now.fromNanos() >= SPAN_NANOS) {
            before = now;
            bytesBefore = bytes;
            now = new Span(nowNanos, lag);
            bytes = 0;
        }
    }

    FollowerView.@Nullable CatchUp view() {
        Span first = before == null ? now : before;
        return first == null ? null : new FollowerView.CatchUp(bytesBefore + bytes, first.fromNanos(), first.lagThen());
    }
}
