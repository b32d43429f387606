// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A topic to be created. <i>Immutable.</i> It is not validated here; an invalid topic gets an error in its own result.
 *
 * @param replicationFactor 0 for the default, min(3, nodes)
 * @param assignments node ids of each partition, the preferred leader first; empty for automatic placement
 * @param internal whether this is an internal topic, which may have a reserved name
 */
public record NewTopicSpec(
        String name,
        int partitions,
        int replicationFactor,
        SortedMap<String, String> configs,
        List<List<Integer>> assignments,
        boolean internal) {

    public NewTopicSpec {
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        assignments = assignments.stream().map(List::copyOf).toList();
    }

    public static NewTopicSpec of(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        return new NewTopicSpec(name, partitions, replicationFactor, new TreeMap<>(configs), List.of(), false);
    }

    /** Returns a copy with explicit replica assignments. The partition count and replication factor may then be 0. */
    public NewTopicSpec assigned(List<List<Integer>> wanted) {
        int count = partitions == 0 ? wanted.size() : partitions;
        return new NewTopicSpec(name, count, replicationFactor, configs, wanted, internal);
    }
}
