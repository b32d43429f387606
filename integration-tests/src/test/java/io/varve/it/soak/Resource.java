// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Consumer;

/** A resource that must level off during a soak run. */
enum Resource {
    HEAP("live heap in MiB", 0.5),
    DIRECT("direct memory in MiB", 2),
    THREADS("threads", 2),
    FILES("open files", 10),
    LOGS("logs on disk in MiB", 2),
    OTHER_DISK("journal and metadata on disk in MiB", 2),
    STORE("remote store in MiB", 2);

    /** The only series of {@link #STORE}. */
    static final String ALL_NODES = "all nodes";

    /** Stored state and caches grow for half an hour, and only the second half of a run is judged. */
    private static final Duration SHORTEST_JUDGED_RUN = Duration.ofHours(1);

    private static final double TOLERATED_GROWTH = 0.03;

    private final String title;

    /** The growth that is tolerated however small the value is. */
    private final double noise;

    Resource(String title, double noise) {
        this.title = title;
        this.noise = noise;
    }

    String title() {
        return title;
    }

    /**
     * Compares the medians of the run's last two quarters. A restarted node refills its caches for most of its life, so its median depends on
     * how many restarts a quarter contains. Its last median is therefore compared with the upper quartile of the third quarter.
     *
     * @param nodes the node that is never restarted, followed by the others
     * @return a violation for each resource of each node that still grows or was not measured
     */
    static List<String> judge(Charts charts, List<String> nodes, long seconds, Consumer<String> output) {
        if (seconds < SHORTEST_JUDGED_RUN.toSeconds()) {
            output.accept("the run is too short to judge whether resources level off; that takes %d minutes"
                    .formatted(SHORTEST_JUDGED_RUN.toMinutes()));
            return List.of();
        }
        List<String> violations = new ArrayList<>();
        for (Resource resource : values()) {
            List<String> series = resource == STORE ? List.of(ALL_NODES) : nodes;
            for (String node : series) {
                NavigableMap<Long, Double> samples = charts.series(resource.title, node);
                int baseline = node.equals(series.get(0)) ? 50 : 75;
                double before = percentile(baseline, samples.subMap(seconds / 2, seconds * 3 / 4));
                double after = percentile(50, samples.subMap(seconds * 3 / 4, seconds + 1));
                boolean level = after - before <= Math.max(resource.noise, before * TOLERATED_GROWTH);
                String verdict =
                        level ? "levelled off" : Double.isNaN(after - before) ? "TOO FEW SAMPLES" : "STILL GROWING";
                output.accept("%-35s %9s: p%d %6.1f in the third quarter, p50 %6.1f in the last: %s"
                        .formatted(resource.title, node, baseline, before, after, verdict));
                if (!level) {
                    violations.add(resource.title + " of " + node + ": " + verdict);
                }
            }
        }
        return violations;
    }

    private static double percentile(int percent, Map<Long, Double> samples) {
        return samples.values().stream()
                .sorted()
                .skip((long) samples.size() * percent / 100)
                .findFirst()
                .orElse(Double.NaN);
    }
}
