// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

/**
 * One of the links to a node. The partition loops are divided among them, so all messages of a session take one link (P7).
 *
 * @param number from 0 to {@code count - 1}
 */
public record LinkId(int node, int number, int count) {
    public static LinkId only(int node) {
        return new LinkId(node, 0, 1);
    }

    /** Returns the number of the link that carries a partition loop's messages. */
    public static int numberFor(int loop, int count) {
        return loop % count;
    }

    public boolean carries(int loop) {
        return numberFor(loop, count) == number;
    }

    @Override
    public String toString() {
        return count == 1 ? "link to node " + node : "link " + (number + 1) + " of " + count + " to node " + node;
    }
}
