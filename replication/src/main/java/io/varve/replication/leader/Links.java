// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Whom this node can reach: which links are up, and whether it hears the controller. Outlives every role. *Confined to the partition loop.*
 */
public final class Links {
    private static final int[] NONE = {};

    private int[] up = NONE; // node ids: they are few, and thousands of replicas know them
    private boolean isolated;

    public void up(int node) {
        up = with(up, node);
    }

    public void down(int node) {
        up = without(up, node);
    }

    /** Whether no controller was heard for 0.8 of a session. */
    public void isolated(boolean now) {
        isolated = now;
    }

    boolean isIsolated() {
        return isolated;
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
