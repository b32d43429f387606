// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.FaultClass;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Adds up what seeds did. <i>Thread-safe.</i> */
final class Tally {
    private static final double NANOS = 1e9;

    private final long startNanos = System.nanoTime();
    private final List<SeedResult.Stats> all = new ArrayList<>(); // guarded by this
    private final Map<FaultClass, Integer> faults = new EnumMap<>(FaultClass.class); // guarded by this
    private final Map<String, Map<String, Long>> counts = new TreeMap<>(); // guarded by this
    private final Map<String, Integer> seedsByEvent = new TreeMap<>(); // guarded by this
    private double virtualSeconds; // guarded by this
    private long events; // guarded by this

    /** How much of one kind of work was exempt from its checks. */
    record Share(String name, long exempted, long checked) {
        double percent() {
            return 100.0 * exempted / Math.max(1, exempted + checked);
        }
    }

    synchronized void add(SeedResult.Stats stats) {
        all.add(stats);
        stats.faults().forEach((what, count) -> faults.merge(what, count, Integer::sum));
        stats.traffic().counts().forEach(this::addCounts);
        virtualSeconds += stats.virtualNanos() / NANOS;
        events += stats.events();
    }

    private void addCounts(String subject, Map<String, Long> ofSeed) {
        ofSeed.forEach((what, count) -> {
            counts.computeIfAbsent(subject, absent -> new TreeMap<>()).merge(what, count, Long::sum);
            seedsByEvent.merge(subject + ": " + what, count > 0 ? 1 : 0, Integer::sum);
        });
    }

    /** Returns the number of seeds that counted an event, such as "logs: permitted losses". */
    synchronized int seedsWith(String event) {
        return seedsByEvent.getOrDefault(event, 0);
    }

    /** Returns a share for each pair of counters "X checked" and "X exempted", of which one may be missing. */
    synchronized List<Share> shares() {
        List<Share> shares = new ArrayList<>();
        counts.forEach((subject, counters) -> counters.keySet().stream()
                .filter(name -> name.endsWith(" checked") || name.endsWith(" exempted"))
                .map(name -> name.substring(0, name.lastIndexOf(' ')))
                .distinct()
                .forEach(what -> shares.add(new Share(
                        subject + ": " + what,
                        counters.getOrDefault(what + " exempted", 0L),
                        counters.getOrDefault(what + " checked", 0L)))));
        return shares;
    }

    synchronized int seeds() {
        return all.size();
    }

    private double seconds() {
        return Math.max(1e-3, (System.nanoTime() - startNanos) / NANOS);
    }

    /** One line for somebody who waits. */
    synchronized String progress(long wanted) {
        double rate = all.size() / seconds();
        long left = rate == 0 ? 0 : Math.round((wanted - all.size()) / rate);
        return String.format(
                Locale.ROOT,
                "%d of %d seeds, %.1f/s, %.0f virtual s per s, %.0f k events/s, %d:%02d left",
                all.size(),
                wanted,
                rate,
                virtualSeconds / seconds(),
                events / seconds() / 1000,
                left / 60,
                left % 60);
    }

    synchronized List<String> report() {
        List<String> lines = new ArrayList<>();
        if (all.isEmpty()) {
            return lines;
        }
        lines.add(String.format(
                Locale.ROOT,
                "%d seeds in %.1f s: %.1f virtual hours, %.0f virtual seconds per second, %d events, %.0f per second",
                all.size(),
                seconds(),
                virtualSeconds / 3600,
                virtualSeconds / seconds(),
                events,
                events / seconds()));
        lines.add(String.format(
                Locale.ROOT,
                "median of a seed: %d events, %.0f virtual s, %d acknowledged batches, %d faults, %d elections",
                median(SeedResult.Stats::events),
                median(SeedResult.Stats::virtualNanos) / NANOS,
                median(s -> s.traffic().acknowledgedBatches()),
                median(SeedResult.Stats::faultCount),
                median(SeedResult.Stats::elections)));
        long truncations = all.stream().mapToLong(SeedResult.Stats::truncations).sum();
        long withLoss = all.stream().filter(SeedResult.Stats::hasLoss).count();
        lines.add(String.format(
                Locale.ROOT,
                "divergence truncations per 10 seeds: %.1f; acknowledged batches in all: %d;"
                        + " seeds with a permitted loss: %d (%.1f %%)",
                10.0 * truncations / all.size(),
                all.stream().mapToLong(s -> s.traffic().acknowledgedBatches()).sum(),
                withLoss,
                100.0 * withLoss / all.size()));
        lines.add(String.format(
                Locale.ROOT,
                "per 10 seeds, leaders waited for push credit %.0f times, and %.0f messages were refused as BUSY",
                10.0 * all.stream().mapToLong(s -> s.pressure().creditWaits()).sum() / all.size(),
                10.0 * all.stream().mapToLong(s -> s.pressure().busy()).sum() / all.size()));
        counts.forEach((subject, counters) -> lines.add(subject + " in all (and in how many seeds): "
                + counters.entrySet().stream()
                        .map(e -> e.getValue() + " " + e.getKey() + " (" + seedsWith(subject + ": " + e.getKey()) + ")")
                        .collect(Collectors.joining(", "))));
        lines.add("faults per 100 seeds: "
                + faults.entrySet().stream()
                        .map(e -> String.format(Locale.ROOT, "%s %.0f", e.getKey(), 100.0 * e.getValue() / all.size()))
                        .collect(Collectors.joining(", ")));
        List<FaultClass> never = new ArrayList<>(List.of(FaultClass.values()));
        never.removeAll(faults.keySet());
        // A campaign has either stalls or the other classes.
        if (never.remove(FaultClass.STALL) && !never.isEmpty()) {
            lines.add("faults that never happened: " + never);
        }
        return lines;
    }

    private long median(ToLongFunction<SeedResult.Stats> of) {
        long[] values = all.stream().mapToLong(of).sorted().toArray();
        return values[values.length / 2];
    }
}
