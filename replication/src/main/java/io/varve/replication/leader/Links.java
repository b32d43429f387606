// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The node's connectivity: which links are up, and whether it is in contact with the controller. It survives role changes.
 * <i>Confined to the partition loop.</i>
 */
public final class Links {
    private static final int[] NONE = {};

    private boolean cutOff; // The node reaches no peer (P69).

    private int[] up = NONE; // node ids; an array is smallest, and thousands of replicas have one
    private boolean isolated;

    public void up(int node) {
        up = with(up, node);
    }

    public void down(int node) {
        up = without(up, node);
    }

    /** Sets whether the node has not heard from a controller for 0.8 of its session timeout. */
    public void isolated(boolean now) {
        isolated = now;
    }

    boolean isIsolated() {
        return isolated;
    }

    public void cutOff(boolean now) {
        cutOff = now;
    }

    boolean isCutOff() {
        return cutOff;
    }

    boolean isUp(int node) {
        return contains(up, node);
    }

    private static boolean contains(int[] nodes, int node) {
        for (int each : nodes) {
            if (each == node) {
                return true;
            }
        }
        return false;
    }

    private static int[] with(int[] nodes, int node) {
        if (contains(nodes, node)) {
            return nodes;
        }
        int[] more = Arrays.copyOf(nodes, nodes.length + 1);
        more[nodes.length] = node;
        return more;
    }

    private static int[] without(int[] nodes, int node) {
        return contains(nodes, node)
                ? IntStream.of(nodes).filter(each -> each != node).toArray()
                : nodes;
    }
}
