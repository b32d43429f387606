// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Ages;
import io.varve.loop.Ages.Gap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster time as of one tick, from which any thread computes the current time. All times are milliseconds since 1970. <i>Immutable.</i>
 *
 * @param millis the cluster time, or 0 on a newly formatted node before its first range
 * @param nanos the monotonic time of the tick
 * @param stepsBack counts the steps back that the cluster time has taken (K14)
 * @param isSettled whether this process has had a range (K4)
 * @param range null while no majority of the voters answers
 */
public record ClockReading(
        long millis,
        long nanos,
        List<Gap> gaps,
        long stepsBack,
        boolean isSettled,
        @Nullable Range range) {
    /** A local clock that agrees this well is used as it is, so that timestamps match those of local programs. */
    private static final long AGREEMENT_MILLIS = 1_000;

    /** Nothing ages later than this after a tick, because the next tick may find that the process was suspended. */
    static final long AGING_MILLIS = 1_000;

    private static final long YEAR_2020_MILLIS = 1_577_836_800_000L;

    /** From the latest time that a majority of the voters' clocks has reached to the earliest that a majority has not passed (K3). */
    public record Range(long earliestMillis, long latestMillis) {}

    ClockReading withStepsBack(long count) {
        return new ClockReading(millis, nanos, gaps, count, isSettled, range);
    }

    /** Returns the cluster time at a later monotonic time. */
    public long millisAt(long nowNanos) {
        return millis == 0 ? 0 : millis + elapsedMillis(nowNanos);
    }

    private long elapsedMillis(long nowNanos) {
        return Math.max(0, nowNanos - nanos) / 1_000_000;
    }

    /** Returns the local clock, or the cluster time if that clock was never set, as on a machine without a battery. */
    long localOrStored(long localMillis, long nowNanos) {
        return localMillis < YEAR_2020_MILLIS && millis != 0 ? millisAt(nowNanos) : localMillis;
    }

    /** Returns the time for timestamps and deadlines (K3, K4, K8). */
    public long now(long localMillis, long nowNanos) {
        long cluster = millisAt(nowNanos);
        return isSettled && Math.abs(localMillis - cluster) > AGREEMENT_MILLIS
                ? cluster
                : localOrStored(localMillis, nowNanos);
    }

    public Ages ages(long localMillis, long nowNanos) {
        return isSettled ? new Ages(Math.min(now(localMillis, nowNanos), millis + AGING_MILLIS), gaps) : Ages.UNKNOWN;
    }

    /** K8: the time could be anywhere between the cluster time, the range and the local clock. */
    public long nearest(long timestampMillis, long localMillis, long nowNanos) {
        long now = now(localMillis, nowNanos);
        long earliest = Math.min(now, localMillis);
        long latest = Math.max(now, localMillis);
        if (range != null) {
            earliest = Math.min(earliest, range.earliestMillis + elapsedMillis(nowNanos));
            latest = Math.max(latest, range.latestMillis + elapsedMillis(nowNanos));
        }
        return Math.max(earliest, Math.min(timestampMillis, latest));
    }

    /** Returns how far the local clock is ahead of the cluster time; 0 before the first range. */
    public long offsetMillis(long localMillis, long nowNanos) {
        return isSettled ? localMillis - millisAt(nowNanos) : 0;
    }

    /** Returns the total length of the gaps. */
    public long gapMillis() {
        return Gaps.totalMillis(gaps);
    }
}
