// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.bench;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableMap;
import io.varve.cli.Throughput;
import io.varve.cli.Units;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.HdrHistogram.Histogram;

/**
 * The results of a benchmark. Immutable, provided that the histogram is no longer modified.
 *
 * @param latency the latency in microseconds, if it was measured
 * @param setting the benchmark's parameters, for the JSON output
 */
record BenchReport(
        Throughput throughput,
        long errors,
        long retries,
        Optional<Histogram> latency,
        CpuMeter.Cost cpu,
        Map<String, Object> setting) {

    private static final double MICROS_PER_MILLI = 1_000;

    private static final Map<String, Double> PERCENTILES =
            ImmutableMap.of("p50", 50.0, "p95", 95.0, "p99", 99.0, "p99.9", 99.9);

    String asText() {
        StringBuilder text = new StringBuilder();
        text.append(String.format(
                Locale.ROOT,
                "RECORDS %s  %s  %s  %.1fMiB/s  %s rec/s  ERRORS %d  RETRIES %d%n",
                Units.grouped(throughput.records()),
                Units.humanBytes(throughput.bytes()),
                Units.seconds(throughput.seconds()),
                throughput.mebibytesPerSecond(),
                Units.grouped(Math.round(throughput.recordsPerSecond())),
                errors,
                retries));
        latency.ifPresent(histogram -> {
            text.append("LATENCY");
            PERCENTILES.forEach((name, percentile) -> text.append(' ')
                    .append(name)
                    .append(' ')
                    .append(millis(histogram.getValueAtPercentile(percentile)))
                    .append(' '));
            text.append(" max ").append(millis(histogram.getMaxValue())).append('\n');
        });
        text.append("CPU client ").append(perGigabyte(cpu.client()));
        text.append("  nodes ").append(perGigabyte(cpu.nodes())).append('\n');
        return text.toString();
    }

    /** Returns the report as JSON. A CPU cost that is unknown is null. */
    String asJson() {
        ObjectNode all = JsonNodeFactory.instance
                .objectNode()
                .putPOJO("setting", setting)
                .put("records", throughput.records())
                .put("bytes", throughput.bytes())
                .put("seconds", throughput.seconds())
                .put("recordsPerSecond", throughput.recordsPerSecond())
                .put("mebibytesPerSecond", throughput.mebibytesPerSecond())
                .put("errors", errors)
                .put("retries", retries);
        latency.ifPresent(histogram -> {
            ObjectNode millis = all.putObject("latencyMillis");
            PERCENTILES.forEach((name, percentile) ->
                    millis.put(name, histogram.getValueAtPercentile(percentile) / MICROS_PER_MILLI));
            millis.put("max", histogram.getMaxValue() / MICROS_PER_MILLI);
            millis.put("mean", histogram.getMean() / MICROS_PER_MILLI);
        });
        ObjectNode cost =
                all.putObject("cpuSecondsPerGigabyte").putNull("client").putNull("nodes");
        cpu.client().ifPresent(seconds -> cost.put("client", seconds));
        cpu.nodes().ifPresent(seconds -> cost.put("nodes", seconds));
        return all.toPrettyString();
    }

    private static String millis(long micros) {
        double millis = micros / MICROS_PER_MILLI;
        return String.format(Locale.ROOT, millis < 100 ? "%.1fms" : "%.0fms", millis);
    }

    private static String perGigabyte(OptionalDouble seconds) {
        return seconds.isPresent() ? String.format(Locale.ROOT, "%.2f s/GB", seconds.getAsDouble()) : "unknown";
    }
}
