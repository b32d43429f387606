// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.LatencyReport;
import io.varve.metadata.LatencyReport.Quantiles;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.Slowness.Cause;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the latest reports of the live nodes with each other (P51). <i>Immutable.</i> */
final class LatencyComparison {
    private static final int SLOW_FACTOR = 4;
    /** A round trip waits for the loops at both ends on its way out and back, and their medians are only estimates. */
    private static final int LOOP_DELAY_FACTOR = 4;

    private final MetadataImage image;
    private final Map<Integer, LatencyReport> reports;
    private final long thresholdNanos;
    private final long diskBaselineNanos;
    private final long linkBaselineNanos;
    private final long crossRackBaselineNanos;
    private final List<Link> links = new ArrayList<>();

    /** @param busyNanos the part of a round trip that busy loops can explain */
    private record Link(int from, int to, Quantiles roundTrip, long busyNanos, boolean crossesRacks) {
        boolean touches(int node) {
            return from == node || to == node;
        }

        int otherEnd(int node) {
            return from == node ? to : from;
        }
    }

    /**
     * @param hosts the nodes that have replicas
     * @param distanceNanos the usual round trip between the two racks that are farthest apart
     */
    LatencyComparison(
            MetadataImage image,
            Map<Integer, LatencyReport> reports,
            Set<Integer> hosts,
            long distanceNanos,
            long thresholdNanos) {
        this.image = image;
        this.reports = reports;
        this.thresholdNanos = thresholdNanos;
        reports.forEach(this::addLinks);
        // An idle disk is no measure for busy ones, unless there is nothing else to compare.
        boolean onlyHosts = hosts.size() > 1 && hosts.stream().anyMatch(reports::containsKey);
        diskBaselineNanos = baseline(reports.entrySet().stream()
                .filter(entry -> !onlyHosts || hosts.contains(entry.getKey()))
                .map(entry -> entry.getValue().disk()));
        linkBaselineNanos = baseline(links.stream().map(Link::roundTrip));
        crossRackBaselineNanos = Math.max(
                distanceNanos,
                baseline(links.stream().filter(Link::crossesRacks).map(Link::roundTrip)));
    }

    private void addLinks(int from, LatencyReport report) {
        for (var link : report.links()) {
            int to = link.nodeId();
            LatencyReport other = reports.get(to);
            if (other != null) {
                long busyNanos = LOOP_DELAY_FACTOR * (report.loopDelayNanos() + other.loopDelayNanos());
                links.add(new Link(
                        from,
                        to,
                        link.roundTrip(),
                        busyNanos,
                        !broker(from).rack().equals(broker(to).rack())));
            }
        }
    }

    /** The fastest third sets the baseline: two slow disks of three stand out, but one fast disk among many does not count. */
    private static long baseline(Stream<Quantiles> all) {
        long[] medians = all.mapToLong(Quantiles::medianNanos).sorted().toArray();
        return medians.length == 0 ? 0 : medians[(medians.length - 1) / 3];
    }

    /** The distance between two data centres is not a fault. */
    private long baseline(Link link) {
        return link.crossesRacks() ? crossRackBaselineNanos : linkBaselineNanos;
    }

    private long limit(long baselineNanos) {
        return Math.max(thresholdNanos, SLOW_FACTOR * baselineNanos);
    }

    /** Returns the nodes that are slow and have no mark yet. */
    Map<Integer, Slowness> suspects() {
        Map<Integer, Slowness> suspects = endsOfSlowLinks();
        reports.forEach((node, report) -> {
            if (!broker(node).isSlow() && report.disk().sustainedNanos() >= limit(diskBaselineNanos)) {
                suspects.put(node, slowness(Cause.DISK, report.disk(), diskBaselineNanos));
            }
        });
        return suspects;
    }

    /** Chooses few nodes without which no slow link remains, or none if that takes half of the cluster. */
    private Map<Integer, Slowness> endsOfSlowLinks() {
        List<Link> slow = links.stream()
                .filter(link -> link.roundTrip().sustainedNanos() - link.busyNanos() >= limit(baseline(link)))
                .filter(link ->
                        !broker(link.from()).isSlow() && !broker(link.to()).isSlow())
                .collect(Collectors.toCollection(ArrayList::new));
        long marked =
                reports.keySet().stream().filter(node -> broker(node).isSlow()).count();
        Map<Integer, Slowness> ends = new TreeMap<>();
        while (!slow.isEmpty()) {
            if (2 * (marked + ends.size() + 1) >= reports.size()) {
                return new TreeMap<>();
            }
            int node = mostFrequentEnd(slow);
            Link example =
                    slow.stream().filter(link -> link.touches(node)).findFirst().orElseThrow();
            ends.put(node, slowness(Cause.LINK, example.roundTrip(), baseline(example)));
            slow.removeIf(link -> link.touches(node));
        }
        return ends;
    }

    private static int mostFrequentEnd(List<Link> slow) {
        Map<Integer, Integer> counts = new TreeMap<>();
        for (Link link : slow) {
            counts.merge(link.from(), 1, Integer::sum);
            counts.merge(link.to(), 1, Integer::sum);
        }
        return Collections.max(
                        counts.entrySet(),
                        Map.Entry.<Integer, Integer>comparingByValue().thenComparing(Map.Entry::getKey))
                .getKey();
    }

    /** Returns whether the cause of the node's mark has ended. Another cause gets a mark of its own. */
    boolean hasRecovered(int node) {
        LatencyReport report = reports.get(node);
        Slowness mark = broker(node).liveness().slowness().orElseThrow();
        if (report == null) {
            return false;
        }
        if (mark.cause() == Cause.DISK) {
            return report.disk().medianNanos() < recoveryLimit(mark, diskBaselineNanos);
        }
        // A new controller cannot learn the distance to a marked node's rack, but the mark has it.
        long markedBaselineNanos = mark.baselineMicros() * 1000;
        return links.stream()
                .filter(link ->
                        link.touches(node) && !broker(link.otherEnd(node)).isSlow())
                .allMatch(link -> link.roundTrip().medianNanos() - link.busyNanos()
                        < recoveryLimit(mark, Math.max(baseline(link), link.crossesRacks() ? markedBaselineNanos : 0)));
    }

    /**
     * A latency must be clearly below the limit or below the marked one, so that a node near the limit does not flap. While an unmarked node is away,
     * the slow disks or links may be the current baseline, so the one in the mark is its upper limit.
     */
    private long recoveryLimit(Slowness mark, long currentBaselineNanos) {
        boolean lacksReport = image.brokers().values().stream()
                .anyMatch(other -> !other.isSlow() && !reports.containsKey(other.id()));
        long limitNanos = limit(
                lacksReport ? Math.min(mark.baselineMicros() * 1000, currentBaselineNanos) : currentBaselineNanos);
        return Math.max(limitNanos / 2, Math.min(limitNanos, mark.latencyMicros() * 1000 / 4 * 3));
    }

    private BrokerImage broker(int node) {
        return image.broker(node).orElseThrow();
    }

    private static Slowness slowness(Cause cause, Quantiles measured, long baselineNanos) {
        return new Slowness(cause, measured.medianNanos() / 1000, baselineNanos / 1000, 0);
    }
}
