// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

/** Exponential backoff: the delay doubles after each failure, up to a maximum. <i>Immutable.</i> */
public record Backoff(long firstNanos, long maxNanos) {
    private static final int MAX_DOUBLINGS = 20;

    /** Returns a backoff that starts at 20 ms. */
    public static Backoff upToMillis(int max) {
        return new Backoff(20_000_000, max * 1_000_000L);
    }

    /** Returns the delay after the given number of consecutive failures. */
    public long nanos(int failures) {
        return Math.min(firstNanos << Math.min(Math.max(failures - 1, 0), MAX_DOUBLINGS), maxNanos);
    }

    /**
     * Returns the delay reduced by a jitter of up to a quarter, so that clients that failed together do not retry together.
     *
     * @param seed any number that differs between clients
     */
    public long nanos(int failures, long seed) {
        long pause = nanos(failures);
        long mixed = (seed ^ seed >>> 17) * 0x9E3779B97F4A7C15L >>> 1;
        return pause - mixed % (pause / 4);
    }
}
