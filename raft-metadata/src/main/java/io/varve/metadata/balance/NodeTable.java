// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.balance;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.Racks;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The nodes of a plan, numbered from 0 in the order of their ids. <i>Immutable.</i> */
final class NodeTable {

    /** What a plan may do with a node. */
    enum Role {
        /** The node is available, and takes part in the balancing. */
        TAKES,
        /** The node is unavailable or spared. It keeps its replicas and gets no new ones. */
        KEEPS,
        /** The node must be emptied. */
        LEAVES
    }

    private final List<BrokerImage> nodes;
    private final Map<Integer, Integer> numbers = new HashMap<>();
    private final Role[] roles;
    private final int[] racks;
    private final int[] taking;
    private final Racks apart;

    NodeTable(Collection<BrokerImage> brokers, Set<Integer> leaving, Set<Integer> spared) {
        this.nodes = List.copyOf(brokers);
        this.roles = new Role[nodes.size()];
        for (int i = 0; i < roles.length; i++) {
            roles[i] = role(nodes.get(i), leaving, spared);
            numbers.put(nodes.get(i).id(), i);
        }
        this.taking = IntStream.range(0, roles.length)
                .filter(i -> roles[i] == Role.TAKES)
                .toArray();
        this.apart = new Racks(nodes.stream()
                .filter(node -> role(node, leaving, spared) != Role.LEAVES)
                .toList());
        this.racks = numbered(apart);
    }

    private static Role role(BrokerImage node, Set<Integer> leaving, Set<Integer> spared) {
        if (node.duty() == Duty.LEAVE || leaving.contains(node.id())) {
            return Role.LEAVES;
        }
        return node.eligible() && !node.isStalled() && !spared.contains(node.id()) ? Role.TAKES : Role.KEEPS;
    }

    private int[] numbered(Racks apart) {
        var byName = new HashMap<String, Integer>();
        return nodes.stream()
                .mapToInt(node -> byName.computeIfAbsent(apart.name(node.id()), name -> byName.size()))
                .toArray();
    }

    int count() {
        return nodes.size();
    }

    /** Returns the numbers of the nodes that accept replicas. The caller must not modify the array. */
    int[] taking() {
        return taking;
    }

    /** Returns the ids of the nodes that temporarily accept no replicas, for display. */
    String keeping() {
        return IntStream.range(0, roles.length)
                .filter(i -> roles[i] == Role.KEEPS)
                .mapToObj(i -> String.valueOf(nodes.get(i).id()))
                .collect(Collectors.joining(", "));
    }

    boolean takes(int node) {
        return roles[node] == Role.TAKES;
    }

    boolean leaves(int node) {
        return roles[node] == Role.LEAVES;
    }

    int rack(int node) {
        return racks[node];
    }

    int mostInRack(int replicas) {
        return apart.most(replicas);
    }

    int number(int id) {
        var number = numbers.get(id);
        if (number == null) {
            throw new IllegalStateException("node " + id + " hosts a replica but is not registered");
        }
        return number;
    }

    BrokerImage node(int number) {
        return nodes.get(number);
    }

    int[] numbers(List<Integer> ids) {
        return ids.stream().mapToInt(this::number).toArray();
    }

    List<Integer> ids(int[] these) {
        return IntStream.of(these).mapToObj(node -> nodes.get(node).id()).toList();
    }
}
