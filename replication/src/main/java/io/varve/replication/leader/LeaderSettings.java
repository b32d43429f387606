// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

/**
 * A leader's limits and timeouts. <i>Immutable.</i>
 *
 * @param windowBytes the most that one follower may have in flight on a short link; a single append may exceed it
 * @param appendBytesMax the maximum size of one append, unless a single batch is larger
 * @param uncommittedBytesMax appends with acks=all are rejected while this many bytes of the epoch are uncommitted
 * @param lagNanosMax how long an ISR member may be behind before it is removed (P23), like Kafka's {@code replica.lag.time.max.ms}
 * @param flushStallNanos how long an ISR member may take to flush what it was sent
 * @param steadiness the waiting periods of a follower that was removed for a flush stall, or repeatedly
 * @param openTimeoutNanos the initial timeout of a step of the handshake, which doubles after a timeout
 * @param proposalTimeoutNanos the time after which a proposal without a response is sent again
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
     * How long a follower must be stable, that is connected, eligible and neither lagging nor stalled, before it rejoins the ISR.
     *
     * @param firstNanos the period after a flush stall, or after its second departure
     * @param longestNanos the maximum of the period, which doubles with each further departure
     * @param forgottenNanos the time in the ISR after which earlier departures no longer count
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

    /** Returns these settings with each timeout multiplied by the factor. */
    public LeaderSettings scaled(double factor) {
        return new LeaderSettings(
                windowBytes,
                appendBytesMax,
                uncommittedBytesMax,
                (long) (factor * lagNanosMax),
                (long) (factor * flushStallNanos),
                steadiness,
                (long) (factor * openTimeoutNanos),
                (long) (factor * proposalTimeoutNanos));
    }
}
