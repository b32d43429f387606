// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.Racks;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Chooses nodes for the replicas of new partitions. The nodes form a ring in which neighbours are on different racks where possible. Each partition's
 * preferred leader is the next node on the ring. Its followers come after it, at a distance that changes with every round, skipping racks that have
 * enough of its replicas. If there are too few, it uses nodes that cannot lead now, and then those being decommissioned.
 */
final class ReplicaPlacement {

    private final List<Integer> ring;
    private final List<Integer> spare;
    private final List<Integer> leaving;
    private final int start;
    private final Optional<Racks> racks;

    ReplicaPlacement(MetadataImage image, long seed) {
        var all = image.brokers().values();
        var staying = all.stream().filter(b -> b.duty() != Duty.LEAVE).toList();
        var able = staying.stream().filter(b -> image.isWorking(b.id())).toList();
        var leading =
                able.isEmpty() ? all.stream().filter(BrokerImage::eligible).toList() : able;
        this.ring = interleaved(leading);
        this.spare = staying.stream()
                .filter(b -> !leading.contains(b))
                .map(BrokerImage::id)
                .toList();
        this.leaving = all.stream()
                .filter(b -> !staying.contains(b) && !leading.contains(b))
                .map(BrokerImage::id)
                .toList();
        // Older voters ignore rack limits here, and all voters must choose the same nodes.
        this.racks = image.featureLevel() < FeatureRange.MOVES ? Optional.empty() : Optional.of(new Racks(staying));
        this.start = ring.isEmpty() ? 0 : Math.floorMod(scramble(seed), ring.size());
    }

    /** Returns the replicas of one partition, the preferred leader first. At least one node must be eligible to lead. */
    List<Integer> replicas(int partition, int replicationFactor) {
        int nodes = ring.size();
        int leaderAt = (start + partition) % nodes;
        int shift = partition / nodes;
        var replicas = new ArrayList<Integer>(replicationFactor);
        replicas.add(ring.get(leaderAt));
        var passedOver = new ArrayDeque<Integer>();
        for (int j = 0; j < nodes - 1 && replicas.size() < replicationFactor; j++) {
            int step = 1 + (shift + j) % (nodes - 1);
            int node = ring.get((leaderAt + step) % nodes);
            if (racks.isEmpty() || racks.get().hasRoom(node, replicas, replicationFactor)) {
                replicas.add(node);
            } else {
                passedOver.add(node);
            }
        }
        while (replicas.size() < replicationFactor && !passedOver.isEmpty()) {
            replicas.add(passedOver.remove());
        }
        for (int j = 0; j < spare.size() && replicas.size() < replicationFactor; j++) {
            replicas.add(spare.get((partition + j) % spare.size()));
        }
        for (int j = 0; replicas.size() < replicationFactor; j++) {
            replicas.add(leaving.get(j));
        }
        return replicas;
    }

    private static List<Integer> interleaved(List<BrokerImage> brokers) {
        var racks = new TreeMap<String, Deque<Integer>>();
        for (var b : brokers) {
            racks.computeIfAbsent(b.rack(), rack -> new ArrayDeque<>()).add(b.id());
        }
        var ring = new ArrayList<Integer>();
        while (ring.size() < brokers.size()) {
            for (var rack : racks.values()) {
                var id = rack.poll();
                if (id != null) {
                    ring.add(id);
                }
            }
        }
        return ring;
    }

    /** Applies the finaliser of SplitMix64, so that adjacent seeds do not give adjacent start positions. */
    private static int scramble(long seed) {
        long z = seed + 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return (int) (z ^ (z >>> 31));
    }
}
