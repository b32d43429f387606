// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The clock by which retention measures the age of records. It follows the wall clock, but between two readings it advances by at most
 * twice the time that a monotonic clock has measured. If the wall clock jumps a year ahead, records therefore expire only twice as fast as
 * usual, and an operator has time to correct it. The factor of two lets this clock catch up after a real gap that no monotonic clock has
 * measured, such as the node's downtime: the first reading after a start is at most the {@link #ceilingMillis()} of the previous process.
 *
 * <p>If the wall clock jumps back, this clock follows it, and it may later jump forward again to where it was. A wall clock that shows a
 * year before 2020 is considered unset, and nothing expires by it.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class RetentionClock {
    /** There is no earlier reading. */
    public static final long UNKNOWN = Long.MIN_VALUE;

    /** The reading at which no record has expired. */
    public static final long NO_TIME = 0;

    private static final long FIRST_PLAUSIBLE_MILLIS = 1_577_836_800_000L; // 2020
    private static final long NANOS_PER_MILLI = 1_000_000;

    private long ceilingMillis;
    private long readNanos;
    private boolean hasReading;

    /**
     * @param lastMillis the {@link #ceilingMillis()} that the previous process stored, or {@link #UNKNOWN}, in which case the first
     *     wall-clock reading is trusted
     */
    public RetentionClock(long lastMillis) {
        ceilingMillis = lastMillis;
    }

    /** Returns the current time, in milliseconds since the Unix epoch. */
    public long read(long wallMillis, long monotonicNanos) {
        long elapsed = hasReading ? Math.max(0, (monotonicNanos - readNanos) / NANOS_PER_MILLI) : 0;
        if (wallMillis < FIRST_PLAUSIBLE_MILLIS) {
            return NO_TIME;
        }
        if (ceilingMillis == UNKNOWN) {
            ceilingMillis = wallMillis;
        }
        long highest = ceilingMillis + 2 * elapsed;
        ceilingMillis = Math.max(ceilingMillis + elapsed, Math.min(wallMillis, highest));
        readNanos = hasReading
                ? readNanos + elapsed * NANOS_PER_MILLI
                : monotonicNanos; // carries fractions of a millisecond
        hasReading = true;
        return Math.min(wallMillis, ceilingMillis);
    }

    /** Returns an upper bound of all readings so far, which the caller stores for the next process. */
    public long ceilingMillis() {
        return ceilingMillis;
    }
}
