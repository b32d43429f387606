// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Limits a load to a number of records per second, or not at all if that is 0. <i>Thread-safe.</i> */
public final class Pace {
    /** A load makes up for a pause of at most this length, so that a late start causes no burst. */
    private static final long CATCH_UP_NANOS = 100_000_000;

    private final int perSecond;
    private final AtomicLong dueNanos = new AtomicLong(System.nanoTime());

    public Pace(int perSecond) {
        this.perSecond = perSecond;
    }

    /** Waits until this many more records are due. */
    public void await(long records) {
        if (perSecond > 0) {
            long earliest = System.nanoTime() - CATCH_UP_NANOS;
            long due = dueNanos.updateAndGet(last -> Math.max(last, earliest) + records * 1_000_000_000 / perSecond);
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
        }
    }
}
