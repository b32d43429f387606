// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.metadata.image.ClusterConfigs.CLUSTER;

import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.KafkaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicLimits;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.ReplicaAssignment;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Fills in what the request for a new topic leaves open. The request ranks above the cluster configs, and those above this node's
 * {@code topic.default.*} settings. The result is stored with the topic, so a later change of a default does not affect it.
 */
final class TopicDefaults {

    private TopicDefaults() {}

    static NewTopicSpec apply(MetadataImage image, Map<String, String> nodeDefaults, NewTopic topic) {
        ClusterConfigs cluster = ClusterConfigs.of(image);
        if (topic.getAssignmentsCount() > 0) {
            List<List<Integer>> assignments = topic.getAssignmentsList().stream()
                    .map(ReplicaAssignment::getReplicasList)
                    .toList();
            var configs =
                    configs(cluster, nodeDefaults, topic, assignments.get(0).size());
            return NewTopicSpec.of(topic.getName(), topic.getPartitions(), topic.getReplicationFactor(), configs)
                    .assigned(assignments);
        }
        int partitions = partitions(image, topic);
        int factor = topic.getReplicationFactor() == 0 ? replicationFactor(image, 0) : topic.getReplicationFactor();
        int replicas = factor == 0
                ? TopicLimits.defaultReplicationFactor(image.brokers().size())
                : factor;
        return NewTopicSpec.of(topic.getName(), partitions, factor, configs(cluster, nodeDefaults, topic, replicas));
    }

    /** Returns how many partitions a topic without assignments gets. */
    static int partitions(MetadataImage image, NewTopic topic) {
        return topic.getPreferClusterPartitions()
                ? (int) ClusterConfigs.of(image)
                        .number(CLUSTER, ClusterConfigCatalog.NUM_PARTITIONS, topic.getPartitions())
                : topic.getPartitions();
    }

    /** Returns {@code default.replication.factor}, if it is set. */
    static int replicationFactor(MetadataImage image, int otherwise) {
        return (int) ClusterConfigs.of(image).number(CLUSTER, ClusterConfigCatalog.REPLICATION_FACTOR, otherwise);
    }

    private static Map<String, String> configs(
            ClusterConfigs cluster, Map<String, String> nodeDefaults, NewTopic topic, int replicas) {
        Map<String, String> clusterDefaults = cluster.topicDefaults();
        // As in Kafka, a cluster-wide minimum does not rule out a topic with fewer replicas. A lowered value is not
        // stored,
        // because it would remain when the topic gets more replicas.
        clusterDefaults.computeIfPresent(
                TopicConfigCatalog.MIN_INSYNC_REPLICAS,
                (name, minimum) -> Integer.parseInt(minimum) > replicas ? null : minimum);
        Map<String, String> configs = new TreeMap<>(nodeDefaults);
        configs.putAll(clusterDefaults);
        if (TopicConfigCatalog.hasKeyConditions(topic.getConfigsMap())) { // Retention would make a key look absent.
            configs.put(TopicConfigCatalog.RETENTION_MS, "-1");
            configs.remove(TopicConfigCatalog.RETENTION_BYTES);
        }
        configs.putAll(topic.getConfigsMap());
        configs.replaceAll(TopicConfigCatalog::plain);
        if (KafkaConfigs.flushLimit(configs).isPresent() && !topic.containsConfigs(TopicConfigCatalog.DURABILITY)) {
            configs.remove(TopicConfigCatalog.DURABILITY); // A topic that asks for flushes overrides the default.
        }
        return configs;
    }
}
