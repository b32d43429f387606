// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.controller.BalancedNodes;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Checks P59 to P63 and L16 against the committed metadata. Every change of a partition's replicas that the scenario's operator did not ask for
 * counts as a decision of healing.
 */
public final class HealingCheck {
    /** A clock may run a fifth too fast. */
    private static final double CLOCK_MARGIN = 0.8;

    /** The replacement and the rebalance move a partition once each; faults may interrupt them, or make other nodes count as dead. */
    private static final int MOST_MOVES_OF_A_PARTITION = 8;

    private final Checker checker;
    private final int lost;
    private final int newcomer;
    private final long replaceAfterNanos;
    private final Map<String, List<Integer>> placed = new HashMap<>();
    private final Map<String, List<Integer>> requested = new HashMap<>();
    private final Map<String, Integer> moves = new HashMap<>();
    private final Map<Integer, Long> downSinceNanos = new HashMap<>();
    private final Set<Integer> wereDead = new HashSet<>();
    private final Map<String, Long> counts = new TreeMap<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private Set<String> partitionNames = new HashSet<>();
    private int pendingSteps;
    private boolean isBalanceExcused;
    private boolean hasHealed;

    public HealingCheck(Checker checker, int lost, int newcomer, long replaceAfterNanos) {
        this.checker = checker;
        this.lost = lost;
        this.newcomer = newcomer;
        this.replaceAfterNanos = replaceAfterNanos;
    }

    /** The operator creates this topic with explicit replicas. */
    public void placed(String topic, List<List<Integer>> assignments) {
        for (int partition = 0; partition < assignments.size(); partition++) {
            placed.put(topic + "-" + partition, assignments.get(partition));
        }
    }

    /** The operator asks for a reassignment, which may be applied at any later time, or never. */
    public void requested(String topic, int partition, List<Integer> replicas) {
        requested.put(topic + "-" + partition, replicas);
    }

    /** The scenario has one more step ahead, before which the cluster cannot count as healed. */
    public void expectStep() {
        pendingSteps++;
    }

    public void stepDone() {
        pendingSteps--;
    }

    public void expectNoMoreMoves() {
        hasHealed = true;
        if (!isBalanceExcused) {
            count("balances verified");
        }
    }

    public Map<String, Long> counts() {
        return counts;
    }

    public void committed(MetadataImage now, long nowNanos) {
        downSinceNanos.forEach((node, since) -> {
            if (nowNanos - since >= CLOCK_MARGIN * replaceAfterNanos) {
                wereDead.add(node);
            }
        });
        MetadataImage before = image;
        image = now;
        for (TopicImage topic : now.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                before.partition(topic.id(), p.partition()).ifPresent(old -> compare(before, topic, old, p));
            }
        }
        notePartitions(before);
        List<Integer> down = down(now);
        downSinceNanos.keySet().retainAll(down);
        down.forEach(node -> downSinceNanos.putIfAbsent(node, nowNanos));
    }

    /** P63: partitions that are created or deleted after the last plan start no rebalance. */
    private void notePartitions(MetadataImage before) {
        Set<String> names = new HashSet<>();
        image.topics()
                .all()
                .forEach(topic -> topic.partitions().forEach(p -> names.add(topic.name() + "-" + p.partition())));
        isBalanceExcused |=
                !names.equals(partitionNames) && before.broker(newcomer).isPresent();
        partitionNames.removeAll(names);
        placed.keySet().removeAll(partitionNames);
        moves.keySet().removeAll(partitionNames);
        partitionNames = names;
    }

    private static List<Integer> down(MetadataImage of) {
        return of.brokers().keySet().stream()
                .filter(node -> !of.isEligible(node))
                .toList();
    }

    private void compare(MetadataImage before, TopicImage topic, PartitionImage old, PartitionImage p) {
        if (old.pinned() == p.pinned() && old.wantedReplicas().equals(p.wantedReplicas())) {
            return;
        }
        String name = topic.name() + "-" + p.partition();
        if (!old.pinned() && p.pinned() && p.wantedReplicas().equals(requested.get(name))) {
            placed.put(name, p.wantedReplicas());
            isBalanceExcused = before.broker(newcomer).isPresent(); // It may follow the last plan.
            count("reassignments of the operator");
            return;
        }
        var id = new LogId(topic.id(), p.partition());
        String what = "healing moved " + name + " from " + old.wantedReplicas() + " to " + p.wantedReplicas();
        List<Integer> down = down(before);
        boolean replaces = down.stream()
                .anyMatch(node -> old.wantedReplicas().contains(node)
                        && !p.wantedReplicas().contains(node));
        long inFlight = partitions().filter(PartitionImage::isHealing).count();
        if (placed.containsKey(name)) {
            checker.broken("P59", id, what + ", although an operator placed it");
        } else if (down.size() > 1) {
            checker.broken("P60", id, what + " while the nodes " + down + " were down");
        } else if (before.brokers().values().stream().anyMatch(b -> b.features().max() > before.featureLevel())) {
            checker.broken("P60", id, what + " during an upgrade");
        } else if (inFlight > image.brokers().size()) {
            checker.broken(
                    "P61",
                    id,
                    what + ", and has " + inFlight + " reassignments in flight on "
                            + image.brokers().size() + " nodes");
        } else if (replaces && !wereDead.containsAll(down)) {
            checker.broken(
                    "P62", id, what + " before node " + down.get(0) + " was down for " + replaceAfterNanos + " ns");
        } else if (hasHealed || moves.merge(name, 1, Integer::sum) > MOST_MOVES_OF_A_PARTITION) {
            checker.broken(
                    "P63", id, what + (hasHealed ? " after the cluster had healed" : ", which is one move too many"));
        }
        count(
                old.move().isPresent()
                        ? "corrected reassignments"
                        : replaces ? "replaced replicas" : "moves for balance");
        if (!old.wantedReplicas().containsAll(p.wantedReplicas())) {
            TopicKinds.describe(topic).ifPresent(kind -> count("new replicas of " + kind));
            if (topic.internal()) {
                count("new replicas of " + topic.name());
            }
        }
    }

    private void count(String what) {
        counts.merge(what, 1L, Long::sum);
    }

    private Stream<PartitionImage> partitions() {
        return image.topics().all().stream().flatMap(topic -> topic.partitions().stream());
    }

    /** L16: returns what the cluster still lacks, or empty when it has healed. */
    public Optional<Violation> missing() {
        return problem().map(text -> new Violation("L16", null, text));
    }

    private Optional<String> problem() {
        if (pendingSteps > 0 || !image.isEligible(newcomer) || !down(image).equals(List.of(lost))) {
            return Optional.of(
                    "node " + lost + " was lost and node " + newcomer + " added, but down are " + down(image));
        }
        return partitions()
                .filter(p -> p.move().isPresent()
                        || (!p.pinned() && p.isr().size() < p.replicas().size()))
                .findFirst()
                .map(p -> "replication is not restored: " + p)
                .or(() -> BalancedNodes.isCurrent(image) ? imbalance() : Optional.of("the rebalance has not ended"));
    }

    /** The nodes are in balance if no single change of a partition that may move would make them more even. */
    private Optional<String> imbalance() {
        Map<Integer, Long> held = new TreeMap<>();
        Map<Integer, Long> led = new TreeMap<>();
        for (int node : image.brokers().keySet()) {
            if (node != lost) {
                held.put(
                        node,
                        partitions().filter(p -> p.replicas().contains(node)).count());
                led.put(
                        node,
                        partitions().filter(p -> p.replicas().get(0) == node).count());
            }
        }
        return partitions()
                .filter(p -> !isBalanceExcused && !p.pinned())
                .filter(p -> held.keySet().stream()
                        .anyMatch(to -> p.replicas().contains(to)
                                ? isAbove(led, p.replicas().get(0), to)
                                : p.replicas().stream().anyMatch(from -> isAbove(held, from, to))))
                .findFirst()
                .map(p -> "the nodes have " + held + " replicas and " + led
                        + " preferred leaders, which would be more even with a change of " + p);
    }

    private static boolean isAbove(Map<Integer, Long> counts, int from, int to) {
        return counts.getOrDefault(from, 0L) >= counts.getOrDefault(to, 0L) + 2;
    }
}
