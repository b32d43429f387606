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
    private int candidate = NONE;
    private boolean waiting;
    private long sinceNanos; // when the candidate was chosen, or when the wait for it began
    private long retryAtNanos;

    JoinAssist(AckTracker acks, long nowNanos) {
        this.acks = acks;
        this.retryAtNanos = nowNanos;
    }

    static boolean keepsUp(FollowerSession follower, long nowNanos) {
        return nowNanos - follower.pace.lastCaughtUpNanos() < NEAR_NANOS;
    }

    /**
     * Notes a follower that keeps up, and lacks nothing but the latest records to join.
     *
     * @param urgent whether to wait for it at once, instead of first giving it time to join unaided
     */
    void offer(int node, boolean urgent, long nowNanos) {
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

    /** Notes that there is no such follower. */
    void withdraw() {
        candidate = NONE;
    }

    /** Ends a wait that takes too long, which may advance the high watermark. */
    void expire(long nowNanos) {
        if (waiting && nowNanos - sinceNanos >= WAIT_NANOS) {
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
