// SPDX-License-Identifier: Apache-2.0
package io.varve.pubsub.route;

import io.varve.proto.MqttFilters;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An index from topic filters to values, with one node per level. <i>Not thread-safe.</i> */
public final class FilterTrie<V> {
    private static final class Node<V> {
        final Map<String, Node<V>> children = new HashMap<>(2);
        final Set<V> values = new LinkedHashSet<>(2);
    }

    private final Node<V> root = new Node<>();

    public void add(String filter, V value) {
        Node<V> node = root;
        for (String level : MqttFilters.levels(filter)) {
            node = node.children.computeIfAbsent(level, unused -> new Node<>());
        }
        node.values.add(value);
    }

    public void remove(String filter, V value) {
        remove(root, MqttFilters.levels(filter), 0, value);
    }

    private void remove(Node<V> node, String[] levels, int depth, V value) {
        if (depth == levels.length) {
            node.values.remove(value);
            return;
        }
        Node<V> child = node.children.get(levels[depth]);
        if (child != null) {
            remove(child, levels, depth + 1, value);
            if (child.values.isEmpty() && child.children.isEmpty()) {
                node.children.remove(levels[depth]);
            }
        }
    }

    public boolean isEmpty() {
        return root.children.isEmpty();
    }

    /** Returns the values of all filters that match a name, which is given as its levels. */
    public Set<V> match(String[] levels) {
        Set<V> found = new LinkedHashSet<>();
        collect(root, levels, 0, found);
        return found;
    }

    private void collect(@Nullable Node<V> node, String[] levels, int depth, Set<V> found) {
        if (node == null) {
            return;
        }
        boolean wildcards = depth > 0 || !levels[0].startsWith("$");
        Node<V> rest = node.children.get("#");
        if (wildcards && rest != null) {
            found.addAll(rest.values);
        }
        if (depth == levels.length) {
            found.addAll(node.values);
            return;
        }
        collect(node.children.get(levels[depth]), levels, depth + 1, found);
        if (wildcards) {
            collect(node.children.get("+"), levels, depth + 1, found);
        }
    }
}
