// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.metadata.LatencyReport.Quantiles;
import java.util.Arrays;

/** The last ten samples of one latency. <i>Not thread-safe.</i> */
final class LatencyWindow {
    private static final int SIZE = 10;
    private static final int OUTLIERS = 2;

    private final long[] samples = new long[SIZE];
    private long count;
    private long latestNanos;

    void add(long nanos) {
        samples[(int) (count++ % SIZE)] = nanos;
        latestNanos = nanos;
    }

    boolean isFull() {
        return count >= SIZE;
    }

    Quantiles quantiles() {
        long[] sorted = samples.clone();
        Arrays.sort(sorted);
        return new Quantiles(Math.min(sorted[OUTLIERS], latestNanos), sorted[SIZE / 2]);
    }
}
