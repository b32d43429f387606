// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

/**
 * Lets a follower reach a moving high watermark (P19). Under steady traffic, a follower that keeps up but answers later than the ISR is always a
 * few records short. The high watermark then briefly waits for it, which is safe because it only delays commits. <i>Confined to the partition loop.</i>
 */
final class JoinAssist {
    private static final int NONE = 0;
    /** A follower keeps up if it has what the leader had this long ago. */
    private static final long NEAR_NANOS = 2_000_000_000L;

    private static final long WAIT_NANOS = 1_000_000_000L;
    private static final long RETRY_NANOS = 10_000_000_000L;

    private final AckTracker acks;
    private final long lagNanosMax;
    private long waitNanos;
    private int candidate = NONE;
    private boolean waiting;
    private long sinceNanos; // when the candidate was chosen, or when the wait for it began
    private long retryAtNanos;

    JoinAssist(AckTracker acks, long lagNanosMax, long nowNanos) {
        this.acks = acks;
        this.lagNanosMax = lagNanosMax;
        this.retryAtNanos = nowNanos;
    }

    boolean keepsUp(FollowerSession follower, boolean urgent, long nowNanos) {
        return nowNanos - follower.pace.lastCaughtUpNanos() < (urgent ? lagNanosMax : NEAR_NANOS);
    }

    /**
     * Notes a follower that keeps up, and lacks nothing but the latest records to join.
     *
     * @param urgent whether to wait for it at once, and for as long as for an ISR member (P54)
     */
    void offer(int node, boolean urgent, long nowNanos) {
        boolean awaitsAnother = waiting && candidate != node;
        waitNanos = urgent && !awaitsAnother ? lagNanosMax : WAIT_NANOS;
        if (waiting) {
            return;
        }
        if (candidate != node) {
            candidate = node;
            sinceNanos = nowNanos;
        }
        if (urgent || (nowNanos - sinceNanos >= NEAR_NANOS && nowNanos - retryAtNanos >= 0)) {
            waiting = true;
            sinceNanos = nowNanos;
            acks.alsoWaitFor(node);
        }
    }

    /** Notes that there is no such follower, so that a running wait is no longer urgent. */
    void withdraw() {
        waitNanos = WAIT_NANOS;
        candidate = NONE;
    }

    /** Ends a wait that takes too long, which may advance the high watermark. */
    void expire(long nowNanos) {
        if (waiting && nowNanos - sinceNanos >= waitNanos) {
            retryAtNanos = nowNanos + RETRY_NANOS;
            end();
        }
    }

    /** Ends the wait, which may advance the high watermark. */
    void end() {
        candidate = NONE;
        if (waiting) {
            waiting = false;
            acks.alsoWaitFor(NONE);
        }
    }

    boolean isWaiting() {
        return waiting;
    }
}
