// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import io.varve.proto.MqttFilters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An index from topic filters to values, with one node per level. <i>Not thread-safe.</i> */
public final class FilterTrie<V> {
    /** Most nodes have one child or one value, so their collections stay immutable and small until a second one arrives. */
    private static final class Node<V> {
        Map<String, Node<V>> children = Map.of();
        Set<V> values = Set.of();

        Node<V> child(String level) {
            Node<V> child = children.get(level);
            if (child == null) {
                child = new Node<>();
                if (children.isEmpty()) {
                    children = Map.of(level, child);
                } else {
                    children = children.size() == 1 ? new HashMap<>(children) : children;
                    children.put(level, child);
                }
            }
            return child;
        }

        void add(V value) {
            if (values.isEmpty()) {
                values = Set.of(value);
            } else {
                values = values.size() == 1 ? new LinkedHashSet<>(values) : values;
                values.add(value);
            }
        }

        void remove(V value) {
            if (values.size() > 1) {
                values.remove(value);
            } else if (values.contains(value)) {
                values = Set.of();
            }
        }

        void prune(String level, Node<V> child) {
            if (!child.values.isEmpty() || !child.children.isEmpty()) {
                return;
            }
            if (children.size() > 1) {
                children.remove(level);
            } else {
                children = Map.of();
            }
        }
    }

    private final Node<V> root = new Node<>();

    public void add(String filter, V value) {
        Node<V> node = root;
        for (String level : MqttFilters.levels(filter)) {
            node = node.child(level);
        }
        node.add(value);
    }

    public void remove(String filter, V value) {
        remove(root, MqttFilters.levels(filter), 0, value);
    }

    private void remove(Node<V> node, String[] levels, int depth, V value) {
        if (depth == levels.length) {
            node.remove(value);
            return;
        }
        Node<V> child = node.children.get(levels[depth]);
        if (child != null) {
            remove(child, levels, depth + 1, value);
            node.prune(levels[depth], child);
        }
    }

    /** Removes a value from all filters, in time proportional to the whole trie. */
    public void removeAll(V value) {
        removeAll(root, value);
    }

    private void removeAll(Node<V> node, V value) {
        node.remove(value);
        for (Map.Entry<String, Node<V>> child : List.copyOf(node.children.entrySet())) {
            removeAll(child.getValue(), value);
            node.prune(child.getKey(), child.getValue());
        }
    }

    public boolean isEmpty() {
        return root.children.isEmpty();
    }

    /** Returns the values of all filters that match a name. The caller must not change the set, which is valid until the trie changes. */
    public Set<V> match(String name) {
        return match(root, name, 0);
    }

    /** @param from the start of a level of the name; beyond its length when no level is left */
    private Set<V> match(@Nullable Node<V> node, String name, int from) {
        if (node == null) {
            return Set.of();
        }
        boolean wildcards = from > 0 || !name.startsWith("$");
        Node<V> rest = wildcards ? node.children.get("#") : null;
        Set<V> found = rest == null ? Set.of() : rest.values;
        if (from > name.length()) {
            return union(found, node.values);
        }
        if (node.children.size() == (rest == null ? 0 : 1)) {
            return found;
        }
        int slash = name.indexOf('/', from);
        int end = slash < 0 ? name.length() : slash;
        found = union(found, match(node.children.get(name.substring(from, end)), name, end + 1));
        return wildcards ? union(found, match(node.children.get("+"), name, end + 1)) : found;
    }

    /** Returns the filters that match a name. */
    public List<String> filtersMatching(String name) {
        List<String> filters = new ArrayList<>();
        collect(root, MqttFilters.levels(name), new ArrayList<>(), filters);
        return filters;
    }

    /** @param path the levels of the filter that lead to the node */
    private void collect(Node<V> node, String[] levels, List<String> path, List<String> filters) {
        int depth = path.size();
        boolean wildcards = depth > 0 || !levels[0].startsWith("$");
        if (wildcards && node.children.containsKey("#")) {
            filters.add(depth == 0 ? "#" : String.join("/", path) + "/#");
        }
        if (depth == levels.length) {
            if (!node.values.isEmpty()) {
                filters.add(String.join("/", path));
            }
            return;
        }
        for (String level : wildcards ? List.of(levels[depth], "+") : List.of(levels[depth])) {
            Node<V> child = node.children.get(level);
            if (child != null) {
                path.add(level);
                collect(child, levels, path, filters);
                path.remove(depth);
            }
        }
    }

    private Set<V> union(Set<V> first, Set<V> second) {
        if (first.isEmpty() || second.isEmpty()) {
            return first.isEmpty() ? second : first;
        }
        Set<V> both = new LinkedHashSet<>(first);
        both.addAll(second);
        return both;
    }
}
