// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The rate that backlog reads, compaction and scrubbing share on a node. It falls while commits take much longer than they do without that work, and
 * rises otherwise. A node without producers has no limit. Each user {@linkplain #charge reports} the bytes that it has moved,
 * and learns how long to pause. <i>Thread-safe.</i>
 */
public final class BackgroundPace {
    /** How often {@link #adjust} must be called. */
    public static final Duration INTERVAL = Duration.ofMillis(100);

    /** The longest pause, which keeps thousands of readers responsive although they then exceed the rate. */
    public static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final double MIN_BYTES_PER_SECOND = 16 << 20;
    private static final double START_BYTES_PER_SECOND = 64 << 20;
    private static final double INCREASE = 1.1;
    private static final double DECREASE = 0.7;
    /** Commits are slow if their mean latency exceeds this multiple of the baseline, plus the margin. */
    private static final double SLOW_FACTOR = 2;

    private static final long SLOW_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final double BASELINE_WEIGHT = 1.0 / 16;
    /** The interval between probes. A probe measures the baseline at the minimum rate, because background work may never pause. */
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int PROBE_WINDOWS = 3;
    /** A window needs this many commits. If the longest window has fewer and they are not slow, the node has no limit. */
    private static final int MIN_COMMITS = 5;

    private static final long MAX_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** A user may make up for this much unused time, so that the time of its own I/O does not lower the rate. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final LongSupplier clock;
    private final LongAdder commits = new LongAdder();
    private final LongAdder commitNanos = new LongAdder();

    // Guarded by this.
    private double bytesPerSecond = Double.POSITIVE_INFINITY;
    private double baselineNanos = Double.NaN;
    private long nextProbeNanos;
    private int probeWindowsLeft;
    private double probeLatencyNanos;
    private long windowStartNanos;
    private long windowBytes;
    private long paidUntilNanos;

    /** Until {@link #adjust} is called, the pace has no limit. */
    public BackgroundPace(LongSupplier clock) {
        this.clock = clock;
        this.windowStartNanos = clock.getAsLong();
        this.nextProbeNanos = windowStartNanos;
        this.paidUntilNanos = windowStartNanos;
    }

    /** Records the latency of a producer's batch. It takes no lock. */
    public void committed(long nanos) {
        commitNanos.add(nanos);
        commits.increment();
    }

    /**
     * Records bytes that were read or written in the background, and returns how long to pause before moving more.
     *
     * @param maxPauseNanos the longest pause that the caller can afford; bytes that would need a longer one do not delay other callers
     */
    public synchronized long charge(long bytes, long maxPauseNanos) {
        windowBytes += bytes;
        long now = clock.getAsLong();
        long owedNanos = Math.max(-BURST_NANOS, paidUntilNanos - now) + (long) (1e9 * bytes / bytesPerSecond());
        if (owedNanos <= maxPauseNanos) {
            paidUntilNanos = now + owedNanos;
        }
        return Math.max(0, Math.min(owedNanos, maxPauseNanos));
    }

    /** Returns the current limit, which is infinite on a node without producers. */
    public synchronized double bytesPerSecond() {
        return probeWindowsLeft > 0 ? MIN_BYTES_PER_SECOND : bytesPerSecond;
    }

    /** Adapts the rate to the commits since the previous adjustment. */
    public synchronized void adjust() {
        long now = clock.getAsLong();
        long windowNanos = now - windowStartNanos;
        if (commits.sum() < MIN_COMMITS && windowNanos < MAX_WINDOW_NANOS) {
            return;
        }
        long count = commits.sumThenReset();
        double totalNanos = (double) commitNanos.sumThenReset();
        double usedPerSecond = 1e9 * windowBytes / Math.max(1, windowNanos);
        double latencyNanos = totalNanos / Math.max(1, count);
        // Commits may be few because they are slow.
        if (count < MIN_COMMITS && !isSlow(latencyNanos)) {
            bytesPerSecond = Double.POSITIVE_INFINITY;
            probeWindowsLeft = 0;
        } else if (probeWindowsLeft > 0) {
            probeLatencyNanos = Math.min(probeLatencyNanos, latencyNanos);
            if (--probeWindowsLeft == 0) {
                baselineNanos = probeLatencyNanos;
            }
        } else if (now - nextProbeNanos >= 0) {
            nextProbeNanos = now + PROBE_INTERVAL_NANOS;
            probeWindowsLeft = PROBE_WINDOWS;
            probeLatencyNanos = latencyNanos;
            baselineNanos = Double.isNaN(baselineNanos) ? latencyNanos : baselineNanos;
            bytesPerSecond = finiteRate();
        } else {
            bytesPerSecond = nextRate(latencyNanos, usedPerSecond);
        }
        windowStartNanos = now;
        windowBytes = 0;
    }

    private boolean isSlow(double latencyNanos) {
        return latencyNanos > SLOW_FACTOR * baselineNanos + SLOW_MARGIN_NANOS;
    }

    private double nextRate(double latencyNanos, double usedPerSecond) {
        // A latency that persists with so little background work has another cause, such as busier producers.
        boolean isUndisturbed = Math.min(usedPerSecond, bytesPerSecond) <= MIN_BYTES_PER_SECOND;
        if (isUndisturbed || latencyNanos < baselineNanos) {
            // A single stall must not raise the baseline for seconds.
            baselineNanos += BASELINE_WEIGHT * (Math.min(latencyNanos, SLOW_FACTOR * baselineNanos) - baselineNanos);
        }
        // An unused rate must not grow, or the next reader would begin at full speed.
        double limit = Math.max(START_BYTES_PER_SECOND, 2 * usedPerSecond);
        double rate = finiteRate() * (isSlow(latencyNanos) ? DECREASE : INCREASE);
        return Math.max(MIN_BYTES_PER_SECOND, Math.min(limit, rate));
    }

    private double finiteRate() {
        return Double.isInfinite(bytesPerSecond) ? START_BYTES_PER_SECOND : bytesPerSecond;
    }
}
