// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The racks of nodes, and how evenly replicas can be spread over them. If any node has no rack, all count as one rack. <i>Immutable.</i> */
public final class Racks {

    private final Map<Integer, String> racks = new HashMap<>();
    // By replication factor, the number of replicas in the fullest rack when they are spread evenly.
    private final int[] most;

    /** @param nodes the nodes that can host replicas */
    public Racks(Collection<BrokerImage> nodes) {
        if (nodes.stream().noneMatch(node -> node.rack().isEmpty())) {
            nodes.forEach(node -> racks.put(node.id(), node.rack()));
        }
        var sizes = new HashMap<String, Integer>();
        nodes.forEach(node -> sizes.merge(name(node.id()), 1, Integer::sum));
        this.most = new int[nodes.size() + 1];
        int level = 0;
        int room = 0;
        for (int replicas = 1; replicas < most.length; replicas++) {
            while (room < replicas) {
                level++;
                for (int size : sizes.values()) {
                    room += size >= level ? 1 : 0;
                }
            }
            most[replicas] = level;
        }
    }

    /** Returns the node's rack. It is empty for all nodes if any node has no rack. */
    public String name(int node) {
        return racks.getOrDefault(node, "");
    }

    /** Returns how many replicas of a partition with this replication factor one rack should have at most: 1 if there are enough racks. */
    public int most(int replicas) {
        return replicas < most.length ? most[replicas] : replicas;
    }

    /** Returns whether the node can join the other replicas without its rack exceeding the limit for this replication factor. */
    public boolean hasRoom(int node, List<Integer> others, int replicas) {
        long inSameRack =
                others.stream().filter(other -> name(other).equals(name(node))).count();
        return inSameRack < most(replicas);
    }
}
