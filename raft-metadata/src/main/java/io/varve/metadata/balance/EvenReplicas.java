// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static io.varve.metadata.balance.Layout.NONE;

import java.util.stream.IntStream;

/**
 * Moves replicas from nodes that hold more of them to nodes that hold fewer, until none that may move would even anything out. In a cluster without
 * racks, or with racks of one size, nodes then differ by one at most. <i>Confined to one thread.</i>
 */
final class EvenReplicas {

    private final Layout layout;
    private final NodeTable nodes;
    private int fewest;

    EvenReplicas(Layout layout) {
        this.layout = layout;
        this.nodes = layout.nodes();
    }

    /** Returns whether any replica was moved. */
    boolean run() {
        if (nodes.taking().length == 0) {
            return false;
        }
        long all = IntStream.of(nodes.taking()).mapToLong(layout::held).sum();
        int low = (int) (all / nodes.taking().length);
        int high = all % nodes.taking().length == 0 ? low : low + 1;
        fewest = fewest();
        // Moves from nodes with a surplus to nodes with a deficit come first, which avoids unnecessary moves.
        boolean any = spread(high + 1, low - 1);
        any |= spread(high + 1, high - 1);
        any |= spread(high, low - 1);
        return any | spread(0, Integer.MAX_VALUE);
    }

    /**
     * @param giving the minimum replica count of a source node
     * @param taking the maximum replica count of a target node
     */
    private boolean spread(int giving, int taking) {
        boolean any = false;
        boolean moved = true;
        while (moved) {
            moved = false;
            for (int i = 0; i < layout.partitions(); i++) {
                int p = layout.mixed(i);
                if (layout.isFree(p)) {
                    moved |= moveOne(p, giving, taking);
                }
            }
            any |= moved;
        }
        return any;
    }

    private boolean moveOne(int p, int giving, int taking) {
        int from = NONE;
        int to = NONE;
        var replicas = layout.replicas(p);
        for (int at = replicas.length - 1; at >= 0; at--) { // Prefer moving a follower.
            int node = replicas[at];
            int held = layout.held(node);
            if (nodes.takes(node)
                    && held >= giving
                    && held >= fewest + 2
                    && (from == NONE || held > layout.held(from))) {
                int emptiest = emptiest(p, node, Math.min(taking, held - 2));
                if (emptiest != NONE) {
                    from = node;
                    to = emptiest;
                }
            }
        }
        if (from == NONE) {
            return false;
        }
        layout.pass(p, from, to);
        fewest = fewest();
        return true;
    }

    private int emptiest(int p, int from, int most) {
        int found = NONE;
        for (int node : nodes.taking()) {
            int held = layout.held(node);
            if (held <= most
                    && (found == NONE
                            || held < layout.held(found)
                            || (held == layout.held(found) && layout.bytes(node) < layout.bytes(found)))
                    && layout.mayPass(p, from, node)) {
                found = node;
            }
        }
        return found;
    }

    private int fewest() {
        int found = Integer.MAX_VALUE;
        for (int node : nodes.taking()) {
            found = Math.min(found, layout.held(node));
        }
        return found;
    }
}
