// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

/** The pause before the next attempt of a reader's request, which grows with each failure in a row. <i>Confined.</i> */
public final class RetryPause {
    private static final Backoff BACKOFF = Backoff.upToMillis(1000);

    private int failures;
    private long endNanos = Long.MIN_VALUE;

    public void failed(long now) {
        endNanos = now + BACKOFF.nanos(++failures);
    }

    /** Lets the next attempt wait for something other than a failure. */
    public void extendTo(long nanos) {
        endNanos = nanos;
    }

    public void reset() {
        failures = 0;
        endNanos = Long.MIN_VALUE;
    }

    public boolean isOver(long now) {
        return now >= endNanos;
    }

    public long endNanos() {
        return endNanos;
    }

    public int failures() {
        return failures;
    }
}
