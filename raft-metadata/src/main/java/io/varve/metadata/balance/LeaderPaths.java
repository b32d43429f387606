// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import static io.varve.metadata.balance.Layout.NONE;

import java.util.Arrays;

/**
 * Balances preferred leaders without moving replicas, by augmenting paths. An overloaded node passes a leadership to a follower, which may pass on
 * another one, until the path reaches a node that leads at least two fewer partitions. A node without such a path cannot gain one through other
 * paths. <i>Confined to one thread.</i>
 */
final class LeaderPaths {

    private final Layout layout;
    private final NodeTable nodes;
    // Linked lists of the movable partitions that each node leads.
    private final int[] first;
    private final int[] next;
    private final int[] previous;
    // The partition through which the current search reached each node.
    private final int[] reachedBy;
    private final int[] queue;
    private int reached;
    // Nodes that have no path to a less loaded node. Later searches skip them.
    private final boolean[] done;

    LeaderPaths(Layout layout) {
        this.layout = layout;
        this.nodes = layout.nodes();
        this.first = new int[nodes.count()];
        this.next = new int[layout.partitions()];
        this.previous = new int[layout.partitions()];
        this.reachedBy = new int[nodes.count()];
        this.queue = new int[nodes.count()];
        this.done = new boolean[nodes.count()];
        Arrays.fill(first, NONE);
        for (int p = layout.partitions() - 1; p >= 0; p--) {
            if (layout.isFree(p) && nodes.takes(layout.leader(p))) {
                link(p);
            }
        }
    }

    /** Returns whether the layout changed. */
    boolean run() {
        boolean any = false;
        for (int from = busiest(); from != NONE; from = busiest()) {
            int to = search(from);
            if (to == NONE) {
                for (int i = 0; i < reached; i++) {
                    done[queue[i]] = true;
                }
            } else {
                any = true;
                for (int node = to; node != from; ) {
                    int p = reachedBy[node];
                    int leader = layout.leader(p);
                    unlink(p);
                    layout.lead(p, node);
                    link(p);
                    node = leader;
                }
            }
        }
        return any;
    }

    private int busiest() {
        int found = NONE;
        for (int node : nodes.taking()) {
            if (!done[node] && (found == NONE || layout.led(node) > layout.led(found))) {
                found = node;
            }
        }
        return found;
    }

    /** Returns the nearest node that leads at least two fewer partitions, or {@link Layout#NONE}. */
    private int search(int from) {
        Arrays.fill(reachedBy, NONE);
        reached = 0;
        queue[reached++] = from;
        for (int i = 0; i < reached; i++) {
            for (int p = first[queue[i]]; p != NONE; p = next[p]) {
                for (int node : layout.replicas(p)) {
                    if (node != from && reachedBy[node] == NONE && nodes.takes(node) && !done[node]) {
                        reachedBy[node] = p;
                        queue[reached++] = node;
                        if (layout.led(node) <= layout.led(from) - 2) {
                            return node;
                        }
                    }
                }
            }
        }
        return NONE;
    }

    private void link(int p) {
        int leader = layout.leader(p);
        int then = first[leader];
        next[p] = then;
        previous[p] = NONE;
        if (then != NONE) {
            previous[then] = p;
        }
        first[leader] = p;
    }

    private void unlink(int p) {
        int before = previous[p];
        int after = next[p];
        if (before == NONE) {
            first[layout.leader(p)] = after;
        } else {
            next[before] = after;
        }
        if (after != NONE) {
            previous[after] = before;
        }
    }
}
