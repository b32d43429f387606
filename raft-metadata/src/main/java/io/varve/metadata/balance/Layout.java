// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import com.google.common.math.IntMath;
import io.varve.metadata.balance.Plan.Share;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The replica assignment during planning. Partitions are numbered by size, smallest first. <i>Confined to one thread.</i>
 *
 * <p>Invariants: no node appears twice in a partition, and the per-node counts match the assignment.
 */
final class Layout {

    static final int NONE = -1;

    private static final double GOLDEN = 0.6180339887498949;

    /** One partition as the image has it. */
    record Origin(TopicImage topic, PartitionImage partition, long bytes) {

        String name() {
            return topic.name() + "-" + partition.partition();
        }
    }

    private final NodeTable nodes;
    private final List<Origin> origins;
    // Node numbers by partition, the preferred leader first.
    private final int[][] replicas;
    private final BitSet free = new BitSet();
    private final int[] held;
    private final int[] led;
    private final long[] bytes;
    private final int stride;

    Layout(MetadataImage image, NodeTable nodes, ToLongFunction<ReplicaId> sizes) {
        this.nodes = nodes;
        this.origins = origins(image, sizes);
        this.replicas = new int[origins.size()][];
        this.held = new int[nodes.count()];
        this.led = new int[nodes.count()];
        this.bytes = new long[nodes.count()];
        for (int p = 0; p < replicas.length; p++) {
            replicas[p] = nodes.numbers(origins.get(p).partition().wantedReplicas());
            for (int node : replicas[p]) {
                count(p, node, 1);
            }
            led[replicas[p][0]]++;
        }
        this.stride = stride(replicas.length);
    }

    private static List<Origin> origins(MetadataImage image, ToLongFunction<ReplicaId> sizes) {
        var found = new ArrayList<Origin>();
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                long size = sizes.applyAsLong(new ReplicaId(topic.id(), p.partition()));
                found.add(new Origin(topic, p, Math.max(0, size)));
            }
        }
        found.sort(Comparator.comparingLong(Origin::bytes)
                .thenComparing(one -> one.topic().name())
                .thenComparingInt(one -> one.partition().partition()));
        return found;
    }

    private static int stride(int partitions) {
        int stride = Math.max(1, (int) (partitions * GOLDEN));
        while (IntMath.gcd(stride, partitions) > 1) {
            stride++;
        }
        return stride;
    }

    NodeTable nodes() {
        return nodes;
    }

    int partitions() {
        return replicas.length;
    }

    /**
     * Maps a position to a partition in a scattered order, so that a node that takes the first partitions that fit gets neither all large ones nor
     * a whole topic.
     */
    int mixed(int position) {
        return (int) ((long) position * stride % replicas.length);
    }

    Origin origin(int p) {
        return origins.get(p);
    }

    /** Returns whether the plan may change this partition. */
    boolean isFree(int p) {
        return free.get(p);
    }

    void release(int p) {
        free.set(p);
    }

    /** Returns the numbers of the partition's nodes, the preferred leader first. The caller must not modify the array. */
    int[] replicas(int p) {
        return replicas[p];
    }

    int leader(int p) {
        return replicas[p][0];
    }

    long size(int p) {
        return origins.get(p).bytes();
    }

    int held(int node) {
        return held[node];
    }

    int led(int node) {
        return led[node];
    }

    long bytes(int node) {
        return bytes[node];
    }

    Share share(int node) {
        return new Share(held[node], led[node], bytes[node]);
    }

    /** Returns the node's position among the replicas, or {@link #NONE}. */
    int placeOf(int p, int node) {
        var these = replicas[p];
        for (int at = 0; at < these.length; at++) {
            if (these[at] == node) {
                return at;
            }
        }
        return NONE;
    }

    boolean holds(int node, int p) {
        return placeOf(p, node) != NONE;
    }

    int inRack(int p, int rack) {
        int found = 0;
        for (int node : replicas[p]) {
            found += nodes.rack(node) == rack ? 1 : 0;
        }
        return found;
    }

    /** Returns by how many replicas the node's rack would exceed its share if the node replaced {@code instead}. */
    int crowding(int p, int instead, int node) {
        int rack = nodes.rack(node);
        int others = inRack(p, rack) - (instead != NONE && nodes.rack(instead) == rack ? 1 : 0);
        int replicasThen = replicas[p].length + (instead == NONE ? 1 : 0);
        return Math.max(0, others + 1 - nodes.mostInRack(replicasThen));
    }

    /** Returns whether a replica can move between these nodes without worsening its partition's spread over racks. */
    boolean mayPass(int p, int from, int to) {
        return !holds(to, p) && (nodes.rack(from) == nodes.rack(to) || crowding(p, from, to) == 0);
    }

    /** Moves a replica to another node, which takes over its role. */
    void pass(int p, int from, int to) {
        int at = placeOf(p, from);
        replicas[p][at] = to;
        count(p, from, -1);
        count(p, to, 1);
        if (at == 0) {
            led[from]--;
            led[to]++;
        }
    }

    void add(int p, int node) {
        var these = replicas[p];
        var more = Arrays.copyOf(these, these.length + 1);
        more[these.length] = node;
        replicas[p] = more;
        count(p, node, 1);
    }

    /** Removes a replica. If it was the preferred leader, the next replica takes that role. */
    void drop(int p, int node) {
        int leader = leader(p);
        replicas[p] = Arrays.stream(replicas[p]).filter(n -> n != node).toArray();
        count(p, node, -1);
        led[leader]--;
        led[leader(p)]++;
    }

    /** Makes one of the replicas the preferred leader; the order of the others stays. */
    void lead(int p, int node) {
        var these = replicas[p];
        int at = placeOf(p, node);
        led[these[0]]--;
        System.arraycopy(these, 0, these, 1, at);
        these[0] = node;
        led[node]++;
    }

    private void count(int p, int node, int by) {
        held[node] += by;
        bytes[node] += by * size(p);
    }
}
