// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/** Every latency of one run. Thread-safe. */
public final class Latencies {
    private long[] nanos = new long[1024];
    private int count;

    public void addSince(long startNanos) {
        add(System.nanoTime() - startNanos);
    }

    public synchronized void add(long latencyNanos) {
        if (count == nanos.length) {
            nanos = Arrays.copyOf(nanos, 2 * count);
        }
        nanos[count++] = latencyNanos;
    }

    public synchronized int count() {
        return count;
    }

    /** Returns the latency that this share of all are below; 1 gives the longest. */
    public synchronized double millisAt(double share) {
        Arrays.sort(nanos, 0, count);
        return count == 0 ? 0 : nanos[Math.min(count - 1, (int) (count * share))] / 1e6;
    }

    /** Returns a new map, for the caller to add to, with p50 and p99 in milliseconds if anything was timed. */
    public Map<String, Number> percentiles() {
        return new TreeMap<>(count() == 0 ? Map.of() : Map.of("p50", millisAt(0.5), "p99", millisAt(0.99)));
    }
}
