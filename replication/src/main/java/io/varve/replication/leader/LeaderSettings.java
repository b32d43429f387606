// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

/**
 * How a leader pushes, and how long it waits for whom. *Immutable.*
 *
 * @param windowBytes sent to one follower and not yet acknowledged as written, at most; one append is let through whatever its size
 * @param appendBytesMax in one append, unless a single batch is larger
 * @param uncommittedBytesMax appends with acks=all are refused while this much of the epoch is not committed
 * @param lagNanosMax how long a member of the in-sync set may be behind before it is taken out (P23)
 * @param flushStallNanos how long a member may take to flush what it was sent
 * @param steadiness of a member that was taken out for its flushes, or again and again, before it returns
 * @param openTimeoutNanos after which an unanswered Open is repeated; longer each time
 * @param proposalTimeoutNanos after which an unanswered proposal is sent again
 */
public record LeaderSettings(
        int windowBytes,
        int appendBytesMax,
        long uncommittedBytesMax,
        long lagNanosMax,
        long flushStallNanos,
        Steadiness steadiness,
        long openTimeoutNanos,
        long proposalTimeoutNanos) {
    private static final long SECOND_NANOS = 1_000_000_000L;

    /**
     * For how long a follower must have been steady: heard, eligible, and prompt.
     *
     * @param firstNanos before it returns from a stall of its disk, or from its second departure
     * @param longestNanos twice as long each time, up to this
     * @param forgottenNanos so long in the in-sync set, and its departures count no more
     */
    public record Steadiness(long firstNanos, long longestNanos, long forgottenNanos) {
        public static final Steadiness DEFAULT =
                new Steadiness(30 * SECOND_NANOS, 240 * SECOND_NANOS, 600 * SECOND_NANOS);

        public Steadiness {
            if (firstNanos < 0 || longestNanos < firstNanos || forgottenNanos < 0) {
                throw new IllegalArgumentException("a limit is negative, or a maximum is below its initial value");
            }
        }
    }

    public static final LeaderSettings DEFAULT = new LeaderSettings(
            4 << 20,
            1 << 20,
            64L << 20,
            10 * SECOND_NANOS,
            SECOND_NANOS,
            Steadiness.DEFAULT,
            SECOND_NANOS / 2,
            SECOND_NANOS);

    public LeaderSettings {
        if (windowBytes < 1
                || appendBytesMax < 1
                || uncommittedBytesMax < 1
                || lagNanosMax < 1
                || flushStallNanos < 1
                || openTimeoutNanos < 1
                || proposalTimeoutNanos < 1) {
            throw new IllegalArgumentException("a limit is zero or negative");
        }
    }
}
