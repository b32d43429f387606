// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import io.varve.cli.local.TemporaryCluster;
import io.varve.client.PartitionListing;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Kills the leader of the busiest partition, and tracks the failover of its partitions. Confined to one thread. */
final class Takeover {
    private final TemporaryCluster cluster;
    private final Display display;
    private final Pauses pauses;
    private final int victim;
    // Partitions that have no new leader yet, and those without an acknowledgement since.
    private final Set<Integer> leaderless = new TreeSet<>();
    private final Set<Integer> silent = new TreeSet<>();
    private long killedNanos;

    /** @param partitions their state before the kill */
    Takeover(TemporaryCluster cluster, Display display, Pauses pauses, List<PartitionListing> partitions, int victim) {
        this.cluster = cluster;
        this.display = display;
        this.pauses = pauses;
        this.victim = victim;
        for (PartitionListing partition : partitions) {
            if (partition.leader() == victim) {
                leaderless.add(partition.partition().partition());
                silent.add(partition.partition().partition());
            }
        }
    }

    void kill(int busiest, boolean controller) {
        display.event("kill -9 of one of two consumers, and of node " + victim + ": it leads "
                + (leaderless.size() == 1 ? "partition " : "partitions ")
                + leaderless.stream().map(String::valueOf).collect(Collectors.joining(", "))
                + (leaderless.size() == 1 ? "" : " (" + busiest + " is the topic's busiest)")
                + (controller ? ", and is the active controller" : ""));
        killedNanos = System.nanoTime();
        pauses.killed(killedNanos);
        cluster.kill(victim);
    }

    /** Reports new leaders, and each partition's first acknowledgement after the kill. */
    void poll(List<PartitionListing> now) {
        for (PartitionListing partition : now) {
            int leader = partition.leader();
            if (leader != 0
                    && leader != victim
                    && leaderless.remove(partition.partition().partition())) {
                display.event("partition %d: node %d -> node %d after %s, epoch %d"
                        .formatted(
                                partition.partition().partition(),
                                victim,
                                leader,
                                Display.span(millisSinceKill()),
                                partition.leaderEpoch()));
            }
        }
        for (int partition : List.copyOf(silent)) {
            long millis = pauses.firstAfterKillMillis(partition);
            if (millis >= 0) {
                silent.remove(partition);
                display.event(
                        "partition %d: first acknowledgement after %s".formatted(partition, Display.span(millis)));
            }
        }
    }

    boolean hasLeaders() {
        return leaderless.isEmpty();
    }

    boolean isComplete() {
        return leaderless.isEmpty() && silent.isEmpty();
    }

    long millisSinceKill() {
        return (System.nanoTime() - killedNanos) / 1_000_000;
    }
}
