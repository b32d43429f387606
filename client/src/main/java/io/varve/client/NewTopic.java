// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The specification of a topic to create. <i>Immutable.</i>
 *
 * @param partitions the number of partitions, {@link #DEFAULT_PARTITIONS}, or 0 to derive it from {@code assignments}
 * @param replicationFactor the number of replicas, or 0 to derive it from {@code assignments} or use the cluster's
 *     default
 * @param configs the topic configs, with Kafka's names. In addition, {@code durability} is {@code flushed} (the
 *     default) or {@code written}, and cannot be changed later
 * @param assignments the node ids of each partition's replicas, with the preferred leader first; empty to let the
 *     controller place the replicas
 */
public record NewTopic(
        String name,
        int partitions,
        int replicationFactor,
        Map<String, String> configs,
        List<List<Integer>> assignments) {
    /** As the number of partitions, it asks for the cluster config {@code num.partitions}. */
    public static final int DEFAULT_PARTITIONS = -1;

    public NewTopic {
        configs = Map.copyOf(configs);
        assignments = assignments.stream().map(List::copyOf).toList();
    }

    /** Specifies a topic whose replicas the controller places. */
    public NewTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        this(name, partitions, replicationFactor, configs, List.of());
    }

    /** Specifies a topic with a manual replica assignment: one list of node ids per partition. */
    public static NewTopic assigned(String name, List<List<Integer>> assignments) {
        return new NewTopic(name, 0, 0, Map.of(), assignments);
    }

    /** Specifies a topic with the cluster's default replication factor. */
    public static NewTopic of(String name, int partitions) {
        return new NewTopic(name, partitions, 0, Map.of());
    }

    /** Specifies a topic with the given replication factor. */
    public static NewTopic of(String name, int partitions, int replicationFactor) {
        return new NewTopic(name, partitions, replicationFactor, Map.of());
    }

    /** Returns a copy in which a config is set to the string form of the value. */
    public NewTopic config(String key, Object value) {
        Map<String, String> more = new HashMap<>(configs);
        more.put(key, String.valueOf(value));
        return new NewTopic(name, partitions, replicationFactor, more, assignments);
    }
}
