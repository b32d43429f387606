// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.DiskSpace;
import io.varve.metadata.image.MetadataImage;
import io.varve.simulation.check.Violation;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.LogId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives each node room for a few segments above its hard watermark, so that disks fill and retention frees them throughout a run. After the
 * faults, a disk is enlarged only once its node has deleted all that its leaders have (L19). <i>Confined to the simulator's thread.</i>
 */
final class SmallDisks {
    private static final long SECOND = 1_000_000_000L;
    private static final long CHECK_NANOS = SECOND / 4;
    private static final long FREED_WITHIN_NANOS = 15 * SECOND;

    private final World world;
    private final Map<Integer, Long> capacities = new TreeMap<>(); // of the disks that are still small
    private final Map<Integer, Boolean> full = new TreeMap<>();
    private final Map<String, Long> counts = new TreeMap<>();

    SmallDisks(World world) {
        this.world = world;
    }

    void begin(Consumer<Violation> violated) {
        var random = new SimRandom(world.plan().seed()).stream("small disks");
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            capacities.put(node, NodeDisk.HARD_BYTES + random.between(6 << 10, 60 << 10));
        }
        world.scheduler().after(CHECK_NANOS, "disk checks", this::check);
        world.scheduler()
                .at(
                        world.plan().shape().faultsEndNanos(),
                        "count full disks",
                        () -> count("full when the faults end", full.containsValue(true)));
        world.scheduler()
                .at(
                        world.plan().shape().faultsEndNanos() + FREED_WITHIN_NANOS,
                        "check L19",
                        () -> violation().ifPresent(violated));
    }

    private void check() {
        boolean isCalm = world.scheduler().now() >= world.plan().shape().faultsEndNanos();
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            RunningNode running = world.host(node).running();
            if (running == null) {
                continue;
            }
            boolean isFull = running.diskSpace() == DiskSpace.FULL;
            boolean wasFull = Boolean.TRUE.equals(full.put(node, isFull));
            count("filled", isFull && !wasFull);
            count("freed by retention or a trim", wasFull && !isFull && capacities.containsKey(node));
            count(
                    "full on several nodes at once",
                    isFull
                            && !wasFull
                            && full.values().stream().filter(is -> is).count() > 1);
            if (isCalm
                    && capacities.containsKey(node)
                    && (!isFull || undeleted(running).isEmpty())) {
                capacities.remove(node);
            }
            running.disk.check(capacities.getOrDefault(node, Long.MAX_VALUE));
        }
        world.scheduler().after(CHECK_NANOS, "disk checks", this::check);
    }

    /** Returns a replica that still has records which its leader has deleted. */
    private Optional<Violation> undeleted(RunningNode node) {
        MetadataImage image = world.log().committed();

        for (HostedReplica replica : node.replicas().watch().all()) {
            LogId id = replica.log().id();
            long leaderStart = image.partition(id.topicId(), id.partition())
                    .filter(p -> p.hasLeader() && p.replicas().contains(node.nodeId()))
                    .map(p -> world.host(p.leader()).running())
                    .map(leader -> leader.replicas().find(id))
                    .map(led -> led.log().logStartOffset())
                    .orElse(0L);
            long start = replica.log().logStartOffset();
            if (start < Math.min(leaderStart, replica.log().writtenEndOffset())) {
                return Optional.of(new Violation(
                        "L19",
                        id,
                        "the full node " + node.nodeId() + " starts at " + start + ", and the leader at "
                                + leaderStart));
            }
        }
        return Optional.empty();
    }

    /** Returns why a disk is still small. */
    private Optional<Violation> violation() {
        return capacities.keySet().stream()
                .map(node -> world.host(node).running())
                .flatMap(running -> running == null ? Stream.empty() : undeleted(running).stream())
                .findFirst();
    }

    private void count(String event, boolean happened) {
        if (happened) {
            counts.merge(event, 1L, Long::sum);
        }
    }

    Map<String, Long> counts() {
        return counts;
    }
}
