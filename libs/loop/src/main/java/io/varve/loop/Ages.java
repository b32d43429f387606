// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import java.util.List;

/**
 * The ages of timestamps at one moment. A timestamp's age is the time that has passed since then outside the gaps, in which no node has
 * seen time pass (K5). Whatever deletes old data asks this class, so that a jump of the clock deletes nothing at once (K7). <i>Immutable.</i>
 *
 * @param nowMillis the moment, in milliseconds since 1970
 * @param gaps in ascending order, without overlaps
 */
public record Ages(long nowMillis, List<Gap> gaps) {
    /** The time is unknown, so nothing has an age (K4). */
    public static final Ages UNKNOWN = at(0);

    /** A period that the clock has skipped, or in which the cluster was down. */
    public record Gap(long startMillis, long endMillis) {
        public long lengthMillis() {
            return endMillis - startMillis;
        }
    }

    /** Returns the ages by a clock that has no gaps. */
    public static Ages at(long nowMillis) {
        return new Ages(nowMillis, List.of());
    }

    public boolean isKnown() {
        return nowMillis > 0;
    }

    /** Returns the age of a timestamp in milliseconds. It is 0 for one in the future. */
    public long of(long timestampMillis) {
        long age = nowMillis - timestampMillis;
        for (Gap gap : gaps) {
            age -= Math.max(0, Math.min(gap.endMillis, nowMillis) - Math.max(gap.startMillis, timestampMillis));
        }
        return Math.max(0, age);
    }

    /** Returns the latest timestamp that has this age. It is not positive if the time is unknown. */
    public long cutoff(long ageMillis) {
        long time = nowMillis;
        long left = ageMillis;
        for (int i = gaps.size() - 1; i >= 0; i--) {
            Gap gap = gaps.get(i);
            long after = Math.max(0, time - gap.endMillis);
            if (after >= left) {
                break;
            }
            left -= after;
            time = Math.min(time, gap.startMillis);
        }
        return time - left;
    }

    /** Returns the time to compare with a deadline that was computed as a timestamp plus this lifetime. */
    public long nowFor(long lifetimeMillis) {
        return cutoff(lifetimeMillis) + lifetimeMillis;
    }
}
