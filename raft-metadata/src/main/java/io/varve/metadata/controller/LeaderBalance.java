// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicsImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves leaderships off drained and slow nodes, and back to preferred replicas that have been healthy for a while. <i>Confined to the controller's
 * loop.</i> Its timers are not replicated, so a new controller restarts them.
 */
final class LeaderBalance {

    /** Limits the elections per command, so that clients do not all look up new leaders at once. */
    static final int MAX_BATCH = 100;

    private static final long SCAN_NANOS = 1_000_000_000;
    private static final int HEALTHY_SESSIONS = 20;

    private final long healthyNanos;
    private final Map<BrokerRef, Long> healthySince = new LinkedHashMap<>();
    private final Set<BrokerRef> nearlyFull = new HashSet<>();
    private long nextScanNanos;
    private boolean scanned;
    // The inputs of the last scan that found nothing to do. The scan is skipped until they change.
    private @Nullable TopicsImage settledTopics;
    private Map<Integer, Able> settledAble = Map.of();

    LeaderBalance(long sessionNanos) {
        this.healthyNanos = HEALTHY_SESSIONS * sessionNanos;
    }

    void clear() {
        healthySince.clear();
        nearlyFull.clear();
        scanned = false;
        settledTopics = null;
    }

    /** Records the disk state from a node's heartbeat. */
    void onHeartbeat(BrokerRef broker, boolean isNearlyFull) {
        if (isNearlyFull) {
            nearlyFull.add(broker);
        } else {
            nearlyFull.remove(broker);
        }
    }

    /** Returns the next batch of elections, if any. */
    Optional<ElectLeaders> decide(MetadataImage image, long nowNanos) {
        if (scanned && nowNanos - nextScanNanos < 0) {
            return Optional.empty();
        }
        scanned = true;
        nextScanNanos = nowNanos + SCAN_NANOS;
        var able = able(image, nowNanos);
        if (image.topics() == settledTopics && able.equals(settledAble)) {
            return Optional.empty();
        }
        var away = new ArrayList<PartitionToElect>();
        var home = new ArrayList<PartitionToElect>();
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                if (p.hasLeader()) {
                    sort(topic, p, able, away, home);
                }
                if (away.size() == MAX_BATCH) {
                    nextScanNanos = nowNanos; // P52: the next batch follows as soon as this one is applied.
                    return Optional.of(new ElectLeaders(ElectionType.TRANSFER, away));
                }
            }
        }
        if (!away.isEmpty()) {
            return Optional.of(new ElectLeaders(ElectionType.TRANSFER, away));
        }
        if (!home.isEmpty()) {
            return Optional.of(
                    new ElectLeaders(ElectionType.PREFERRED, home.subList(0, Math.min(home.size(), MAX_BATCH))));
        }
        settledTopics = image.topics();
        settledAble = able;
        return Optional.empty();
    }

    /** A node that may take over leaderships. */
    private record Able(BrokerRef ref, boolean stable, boolean slow, boolean nearlyFull) {}

    private Map<Integer, Able> able(MetadataImage image, long nowNanos) {
        var able = new HashMap<Integer, Able>();
        var current = new HashSet<BrokerRef>();
        for (BrokerImage broker : image.brokers().values()) {
            var ref = new BrokerRef(broker.id(), broker.epoch());
            if (broker.eligible()) {
                current.add(ref);
                if (broker.isSlow()) {
                    healthySince.remove(ref); // P52
                }
                long since = healthySince.computeIfAbsent(ref, b -> nowNanos);
                if (broker.duty() == Duty.ALL && !broker.isStalled()) { // P66

                    able.put(
                            broker.id(),
                            new Able(ref, nowNanos - since >= healthyNanos, broker.isSlow(), nearlyFull.contains(ref)));
                }
            }
        }
        healthySince.keySet().retainAll(current);
        nearlyFull.retainAll(current);
        return able;
    }

    private static boolean isStable(@Nullable Able one) {
        return one != null && one.stable() && !one.nearlyFull();
    }

    private static void sort(
            TopicImage topic,
            PartitionImage p,
            Map<Integer, Able> able,
            List<PartitionToElect> away,
            List<PartitionToElect> home) {
        int preferred = p.replicas().get(0);
        Able leader = able.get(p.leader());
        if (leader == null || (leader.slow() && !p.leadership().chosen())) { // P52
            p.isr().stream()
                    .map(able::get)
                    .filter(Objects::nonNull)
                    .filter(one -> leader == null || (!one.slow() && !one.nearlyFull()))
                    .min(Comparator.comparing(Able::nearlyFull).thenComparing(Able::slow))
                    .ifPresent(one -> away.add(PartitionToElect.transfer(topic.id(), p.partition(), one.ref())));
        } else if (p.leader() != preferred
                && !p.leadership().chosen()
                && p.move().isEmpty()
                && p.isr().contains(preferred)
                && isStable(able.get(preferred))) {
            home.add(new PartitionToElect(topic.id(), p.partition(), Optional.empty()));
        }
    }
}
