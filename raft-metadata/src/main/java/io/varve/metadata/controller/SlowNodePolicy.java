// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.LatencyReport;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.image.TopicsImage;
import io.varve.metadata.progress.Findings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides when a node is marked as slow, and when it loses the mark (P51). The marks are in the metadata and the samples are on the nodes, so
 * a new controller only restarts the waiting periods. <i>Confined to the controller's loop.</i>
 */
final class SlowNodePolicy {
    /** Nodes that become slow together report it up to a sample and a heartbeat apart. */
    private static final long CONFIRM_NANOS = 2_000_000_000L;

    private static final long FORGET_NANOS = Duration.ofMinutes(30).toNanos();
    private static final int MAX_DOUBLINGS = 5;

    private final SlowNodeSettings settings;
    private final Map<BrokerRef, LatencyReport> reports = new HashMap<>();
    private final Map<Integer, Long> suspectedSince = new HashMap<>();
    private final Map<Integer, History> histories = new HashMap<>();
    private final Set<Integer> hosts = new HashSet<>();
    private final RackDistances distances = new RackDistances();
    private List<Integer> progressing = List.of();
    private TopicsImage scannedTopics = TopicsImage.EMPTY;

    /** What is remembered of a node that has a mark, or recently had one. */
    private static final class History {
        int marks;
        boolean marked;
        long lastSlowNanos;
        long periodNanos;
    }

    SlowNodePolicy(SlowNodeSettings settings) {
        this.settings = settings;
    }

    void clear() {
        reports.clear();
        suspectedSince.clear();
        histories.clear();
        distances.clear();
        progressing = List.of();
    }

    /** Returns the mark that a stall calls for (P66). It is returned again until the image has it. */
    Optional<SetSlowness> found(Findings findings) {
        progressing = findings.recovered();
        return findings.stall()
                .filter(stall -> !stall.onlyAsController())
                .map(stall -> new SetSlowness(stall.broker(), Optional.of(stall.mark())));
    }

    void onHeartbeat(BrokerHeartbeat heartbeat) {
        heartbeat
                .latencies()
                .ifPresentOrElse(
                        report -> reports.put(heartbeat.broker(), report), () -> reports.remove(heartbeat.broker()));
    }

    /** Returns the changes that are due. They are returned again until the image has them. */
    List<SetSlowness> decide(MetadataImage image, long nowNanos) {
        reports.keySet().removeIf(ref -> !FailureProbe.isLive(image, ref));
        if (image.featureLevel() < FeatureRange.SLOW_NODES
                || settings.threshold().isZero()
                || image.brokers().size() < 2) {
            return image.brokers().values().stream()
                    .filter(BrokerImage::isSlow)
                    .map(broker -> change(broker, Optional.empty()))
                    .toList();
        }
        Map<Integer, LatencyReport> byNode = new TreeMap<>();
        reports.forEach((ref, report) -> byNode.put(ref.nodeId(), report));
        var comparison = new LatencyComparison(
                image,
                byNode,
                hosts(image.topics()),
                distances.longestNanos(image, byNode),
                settings.threshold().toNanos());
        List<SetSlowness> changes = new ArrayList<>();
        confirmed(comparison.suspects(), nowNanos)
                .forEach((node, slowness) ->
                        changes.add(change(image.broker(node).orElseThrow(), Optional.of(slowness))));

        histories.values().removeIf(history -> nowNanos - history.lastSlowNanos > FORGET_NANOS);
        histories.forEach((node, history) ->
                history.marked &= image.broker(node).filter(BrokerImage::isSlow).isPresent());
        for (BrokerImage broker : image.brokers().values()) {
            if (broker.isSlow() && (staysRecovered(broker, comparison, nowNanos) || isNeeded(broker, image))) {
                changes.add(change(broker, Optional.empty()));
            }
        }
        return changes;
    }

    @SuppressWarnings("ReferenceEquality") // Unchanged topics are the same object, and equals would scan them.
    private Set<Integer> hosts(TopicsImage topics) {
        if (topics != scannedTopics) {
            scannedTopics = topics;
            hosts.clear();
            topics.all().forEach(topic -> topic.partitions().forEach(partition -> hosts.addAll(partition.replicas())));
        }
        return hosts;
    }

    /** All suspects are marked together, or leaderships would move from one to the next. */
    private Map<Integer, Slowness> confirmed(Map<Integer, Slowness> suspects, long nowNanos) {
        suspectedSince.keySet().retainAll(suspects.keySet());
        suspects.keySet().forEach(node -> suspectedSince.putIfAbsent(node, nowNanos));
        return suspectedSince.values().stream().anyMatch(since -> nowNanos - since >= CONFIRM_NANOS)
                ? suspects
                : Map.of();
    }

    /** P66: a node that has recovered from a stall does not wait while half of the nodes are marked as stalled. */
    private boolean isNeeded(BrokerImage broker, MetadataImage image) {
        long stalled =
                image.brokers().values().stream().filter(BrokerImage::isStalled).count();
        return progressing.contains(broker.id())
                && 2 * stalled >= image.brokers().size();
    }

    private boolean staysRecovered(BrokerImage broker, LatencyComparison comparison, long nowNanos) {
        int node = broker.id();
        History history = histories.computeIfAbsent(node, id -> new History());
        if (!history.marked) {
            history.marked = true;
            history.marks++;
            history.lastSlowNanos = nowNanos;
        } else if (!(broker.isStalled() ? progressing.contains(node) : comparison.hasRecovered(node))) {
            history.lastSlowNanos = nowNanos;
        }
        long periodNanos = settings.recovery().toNanos() << Math.min(history.marks - 1, MAX_DOUBLINGS);
        history.periodNanos = periodNanos;
        return nowNanos - history.lastSlowNanos >= periodNanos;
    }

    /** Returns, for each marked node that has recovered, the milliseconds until it loses its mark. */
    Map<Integer, Long> markLeftMillis(long nowNanos) {
        Map<Integer, Long> left = new TreeMap<>();
        histories.forEach((node, history) -> {
            long recoveredNanos = nowNanos - history.lastSlowNanos;
            if (history.marked && recoveredNanos >= CONFIRM_NANOS) {
                left.put(node, Math.max(1, (history.periodNanos - recoveredNanos) / 1_000_000));
            }
        });
        return left;
    }

    private static SetSlowness change(BrokerImage broker, Optional<Slowness> slowness) {
        return new SetSlowness(new BrokerRef(broker.id(), broker.epoch()), slowness);
    }
}
