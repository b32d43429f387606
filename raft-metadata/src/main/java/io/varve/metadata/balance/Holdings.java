// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import java.util.Arrays;

/** The movable partitions of each node, smallest first. <i>Confined to one thread.</i> */
final class Holdings {

    private final Layout layout;
    private final int[][] lists;

    Holdings(Layout layout) {
        this.layout = layout;
        this.lists = new int[layout.nodes().count()][];
        var lengths = new int[lists.length];
        for (int node = 0; node < lists.length; node++) {
            lists[node] = new int[layout.held(node)];
        }
        for (int p = 0; p < layout.partitions(); p++) {
            if (layout.isFree(p)) {
                for (int node : layout.replicas(p)) {
                    lists[node][lengths[node]++] = p;
                }
            }
        }
        for (int node = 0; node < lists.length; node++) {
            lists[node] = Arrays.copyOf(lists[node], lengths[node]);
        }
    }

    /** Returns the node's partitions. The caller must not modify the array. */
    int[] of(int node) {
        return lists[node];
    }

    /** Swaps two replicas, including their roles, between two nodes. */
    void exchange(int a, int ofA, int b, int ofB) {
        layout.pass(ofA, a, b);
        layout.pass(ofB, b, a);
        replace(lists[a], ofA, ofB);
        replace(lists[b], ofB, ofA);
    }

    private static void replace(int[] list, int old, int next) {
        int at = Arrays.binarySearch(list, old);
        int to = -Arrays.binarySearch(list, next) - 1;
        if (to > at) {
            to--;
            System.arraycopy(list, at + 1, list, at, to - at);
        } else {
            System.arraycopy(list, to, list, to + 1, at - to);
        }
        list[to] = next;
    }
}
