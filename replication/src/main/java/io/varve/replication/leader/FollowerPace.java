// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

/**
 * Tracks whether a follower keeps up: when it was last caught up with the leader, and whether its disk has stalled (P23). To use constant
 * space, it times only two of the appends in flight: the next one to be acknowledged and the newest. <i>Confined to the partition loop.</i>
 */
final class FollowerPace {
    private final LeaderSettings bounds;
    private long lastCaughtUpNanos;
    private boolean caughtUp; // as of the last update, and assumed to hold until the next one
    private boolean marked;
    private long markEndOffset; // the leader's log end offset when it sent the timed append
    private long markNanos;
    private long newestEndOffset;
    private long newestNanos;
    private boolean flushDue; // The follower has not flushed everything that was sent.
    private long flushSinceNanos;
    private long lastAliveNanos;
    private long ackDelayNanos;
    private long ackedEndOffset = -1;
    private long ackedNanos; // when that offset last changed
    private boolean hadFlushStall;
    private long lastUnstableNanos; // when it was last stalled, lagging or unavailable

    FollowerPace(LeaderSettings bounds, long nowNanos) {
        this.bounds = bounds;
        this.lastCaughtUpNanos = nowNanos;
        this.lastAliveNanos = nowNanos;
        this.flushSinceNanos = nowNanos;
        this.lastUnstableNanos = nowNanos;
    }

    /** Notes an append that was sent while the leader's log ended at {@code leaderEndOffset}. */
    void sent(long leaderEndOffset, long nowNanos) {
        newestEndOffset = leaderEndOffset;
        newestNanos = nowNanos;
        if (!marked) {
            marked = true;
            markEndOffset = leaderEndOffset;
            markNanos = nowNanos;
        }
        awaitsFlush(nowNanos);
    }

    /** Notes that the follower must flush before it can have everything. */
    void awaitsFlush(long nowNanos) {
        if (!flushDue) {
            flushDue = true;
            flushSinceNanos = nowNanos;
        }
    }

    /** Excludes the time up to {@code nanos} from a stall. */
    void notStalledUntil(long nanos) {
        if (nanos - flushSinceNanos > 0) {
            flushSinceNanos = nanos;
        }
    }

    /** Notes an acknowledgement up to {@code countedEndOffset}, which is written or flushed depending on the topic's durability. */
    void acknowledged(long countedEndOffset, boolean hasAdvanced, boolean isAtLogEnd, long nowNanos) {
        lastAliveNanos = nowNanos;
        if (countedEndOffset != ackedEndOffset) {
            ackedEndOffset = countedEndOffset;
            ackedNanos = nowNanos;
        }
        if (hasAdvanced || !flushDue) {
            flushSinceNanos = nowNanos;
        }
        flushDue = !isAtLogEnd;
        if (!marked || countedEndOffset < markEndOffset) {
            return;
        }
        ackDelayNanos = nowNanos - markNanos;
        if (countedEndOffset >= newestEndOffset) {
            caughtUpAt(newestNanos);
            marked = false;
        } else {
            caughtUpAt(markNanos);
            markEndOffset = newestEndOffset;
            markNanos = newestNanos;
        }
    }

    /** Notes that the follower was alive at {@code nanos}, which may be in the past. */
    void markAlive(long nanos) {
        if (nanos - lastAliveNanos > 0) {
            lastAliveNanos = nanos;
        }
        if (caughtUp) {
            caughtUpAt(nanos);
        }
    }

    /** Updates the state after any event. A follower that was caught up at the previous update counts as caught up until now. */
    void update(boolean isAtLogEnd, long nowNanos) {
        if (caughtUp) {
            caughtUpAt(nowNanos);
        }
        caughtUp = isAtLogEnd;
        if (isStalled(nowNanos) || isLagging(nowNanos)) {
            lastUnstableNanos = nowNanos;
        }
    }

    /** Discards the appends that were in flight in the session. */
    void sessionEnded(long nowNanos) {
        update(false, nowNanos);
        marked = false;
        flushDue = false;
    }

    /** Notes that the follower is unavailable, or was until now, which restarts its stable period. */
    void markUnstable(long nowNanos) {
        lastUnstableNanos = nowNanos;
    }

    /** Notes that the follower has joined the ISR. Its lag is measured from now. */
    void joined(long nowNanos) {
        caughtUpAt(nowNanos);
        hadFlushStall = false;
    }

    /** Returns the acknowledged end offset, or {@link Long#MAX_VALUE} if it has not changed for the longest lag that the ISR allows. */
    long progressingEndOffset(long nowNanos) {
        return ackedEndOffset >= 0 && nowNanos - ackedNanos <= bounds.lagNanosMax() ? ackedEndOffset : Long.MAX_VALUE;
    }

    boolean isLagging(long nowNanos) {
        return !caughtUp && nowNanos - lastCaughtUpNanos > bounds.lagNanosMax();
    }

    /** Returns whether the follower responds but has flushed nothing for too long. Its disk hangs, or its link drops batches. */
    boolean isStalled(long nowNanos) {
        return flushDue
                && nowNanos - flushSinceNanos > bounds.flushStallNanos()
                && lastAliveNanos - flushSinceNanos >= bounds.flushStallNanos() / 2;
    }

    /** Returns how long the latest timed append took to be acknowledged. */
    long ackDelayNanos() {
        return ackDelayNanos;
    }

    void removedForFlushStall() {
        hadFlushStall = true;
    }

    /**
     * Returns whether the follower has not yet been stable for {@code stablePeriodNanos}. A follower that was removed for a flush stall must be
     * stable for at least the initial period.
     */
    boolean needsStablePeriod(long stablePeriodNanos, long nowNanos) {
        return stableLeftNanos(stablePeriodNanos, nowNanos) > 0;
    }

    /** Returns how much of that period remains. */
    long stableLeftNanos(long stablePeriodNanos, long nowNanos) {
        long nanos =
                hadFlushStall ? Math.max(stablePeriodNanos, bounds.steadiness().firstNanos()) : stablePeriodNanos;
        return nanos == 0 || isStalled(nowNanos) ? nanos : Math.max(0, nanos - (nowNanos - lastUnstableNanos));
    }

    /** Returns whether the follower is caught up and has no flush outstanding. */
    boolean isCaughtUpAndFlushed() {
        return caughtUp && !flushDue;
    }

    boolean isCaughtUp() {
        return caughtUp;
    }

    long lastCaughtUpNanos() {
        return lastCaughtUpNanos;
    }

    private void caughtUpAt(long nanos) {
        if (nanos - lastCaughtUpNanos > 0) {
            lastCaughtUpNanos = nanos;
        }
    }
}
