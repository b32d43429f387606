// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.varve.broker.data.DataTimes;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Latencies;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** How long appends, reads and flushes take, as histograms. <i>Thread-safe.</i> */
public final class LatencyMetrics implements DataTimes {

    /** The buckets range from a memory access to a failing disk. They are few, because each one is a time series. */
    private static final Duration[] BOUNDS = LongStream.of(
                    500,
                    1_000,
                    2_500,
                    5_000,
                    10_000,
                    25_000,
                    50_000,
                    100_000,
                    250_000,
                    500_000,
                    1_000_000,
                    2_500_000,
                    5_000_000,
                    10_000_000,
                    60_000_000)
            .mapToObj(micros -> Duration.ofNanos(TimeUnit.MICROSECONDS.toNanos(micros)))
            .toArray(Duration[]::new);

    private final Timer appends;
    private final Timer reads;
    private final Timer flushes;
    private final Counter conditionsMet;
    private final Counter conditionsMissed;
    private final Counter conditionsFailed;

    public LatencyMetrics(MeterRegistry registry) {
        appends = timer(
                registry,
                "varve.produce.duration",
                "Produce latency: the time from the arrival of a batch to its acknowledgement, including the waits that acks and durability require.");
        reads = timer(
                registry,
                "varve.fetch.duration",
                "Fetch latency: the time to read committed batches from memory or disk for a consumer that is ready to receive them.");
        flushes = timer(registry, "varve.flush.duration", "Duration of one disk flush (fdatasync).");
        conditionsMet = conditional(registry, "appended");
        conditionsMissed = conditional(registry, "mismatch");
        conditionsFailed = conditional(registry, "failed");
    }

    private static Counter conditional(MeterRegistry registry, String result) {
        return Counter.builder("varve.conditional.appends")
                .description(
                        "Conditional appends that reached a partition on this node, by result: appended, mismatch (the partition had newer records) or failed.")
                .tag("result", result)
                .register(registry);
    }

    @Override
    public void conditionalAppend(@Nullable ErrorReason failure) {
        if (failure == null) {
            conditionsMet.increment();
        } else {
            (failure == ErrorReason.ERROR_REASON_OFFSET_MISMATCH || failure == ErrorReason.ERROR_REASON_KEY_CONFLICT
                            ? conditionsMissed
                            : conditionsFailed)
                    .increment();
        }
    }

    public static Timer timer(MeterRegistry registry, String name, String meaning) {
        return timer(registry, name, meaning, Tags.empty());
    }

    public static Timer timer(MeterRegistry registry, String name, String meaning, Tags tags) {
        return Timer.builder(name)
                .tags(tags)
                .description(meaning)
                .serviceLevelObjectives(BOUNDS)
                .register(registry);
    }

    @Override
    public void appended(long nanos) {
        appends.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void read(long nanos) {
        reads.record(nanos, TimeUnit.NANOSECONDS);
    }

    public void flushed(long nanos) {
        flushes.record(nanos, TimeUnit.NANOSECONDS);
    }

    Latencies ofAppends() {
        return counted(appends);
    }

    Latencies ofFlushes() {
        return counted(flushes);
    }

    /** Returns the buckets without the timer's total, which is read at another moment: the difference would look like very slow samples. */
    static Latencies counted(Timer timer) {
        var now = timer.takeSnapshot();
        Latencies.Builder latencies = Latencies.newBuilder();
        for (var bucket : now.histogramCounts()) {
            if (bucket.bucket(TimeUnit.NANOSECONDS) <= BOUNDS[BOUNDS.length - 1].toNanos()) {
                latencies
                        .addBoundsMicros((long) bucket.bucket(TimeUnit.MICROSECONDS))
                        .addCounts((long) bucket.count());
            }
        }
        return latencies.build();
    }
}
