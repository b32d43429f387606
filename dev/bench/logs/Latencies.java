// SPDX-License-Identifier: Apache-2.0
import java.util.Map;
import java.util.stream.LongStream;

/** Every latency of one run. Thread-safe. */
final class Latencies {
    private final LongStream.Builder nanos = LongStream.builder();

    synchronized void addSince(long startNanos) {
        nanos.add(System.nanoTime() - startNanos);
    }

    /** Returns the percentiles in milliseconds, or none if nothing was timed. It may be called once. */
    synchronized Map<String, Number> percentiles() {
        long[] sorted = nanos.build().sorted().toArray();
        if (sorted.length == 0) {
            return Map.of();
        }
        return Map.of("p50", sorted[sorted.length / 2] / 1e6, "p99", sorted[(int) (sorted.length * 0.99)] / 1e6);
    }
}
