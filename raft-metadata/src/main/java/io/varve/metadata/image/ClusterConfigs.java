// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.TieringConfigs;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads the cluster configs of an image. The cluster's values are the CLUSTER entity with the empty name, and a node's overrides are the
 * one whose name is its id. Names and values that {@link ClusterConfigCatalog} does not accept are ignored. <i>Immutable.</i>
 */
public record ClusterConfigs(EntityConfigs entities) {

    /** In place of a node id, it means the whole cluster. */
    public static final int CLUSTER = 0;

    /** The entity and the key under which the controller stores the writer id (O22). */
    public static final String BACKUP_ENTITY = "backup";

    public static final String BACKUP_WRITER = "writer";

    public static ClusterConfigs of(MetadataImage image) {
        return new ClusterConfigs(image.entityConfigs());
    }

    /** Returns the name of the entity that has the values of a node, or of the {@link #CLUSTER}. */
    public static String entityName(int node) {
        return node == CLUSTER ? "" : Integer.toString(node);
    }

    /** Returns the value that is set for exactly this node, or for the {@link #CLUSTER}. */
    public Optional<String> stored(int node, String name) {
        ClusterConfigKey key = ClusterConfigCatalog.all().get(name);
        return Optional.ofNullable(
                        entities.of(EntityType.CLUSTER, entityName(node)).get(name))
                .filter(value -> key != null && key.definition().problem(value).isEmpty());
    }

    /** Returns the node's override, or else the cluster's value. If it is empty, the node's own setting applies. */
    public Optional<String> value(int node, String name) {
        return stored(node, name).or(() -> stored(CLUSTER, name));
    }

    /** Returns the {@link #value} of a config that is a whole number. */
    public long number(int node, String name, long otherwise) {
        return value(node, name).map(Long::parseLong).orElse(otherwise);
    }

    /** Returns the defaults that are set for new topics, by the name of the topic config. */
    public Map<String, String> topicDefaults() {
        return defaults(ClusterConfigCatalog.TOPIC_DEFAULT);
    }

    Map<String, String> defaults(String prefix) {
        Map<String, String> defaults = new TreeMap<>();
        for (String name : entities.cluster().keySet()) {
            if (name.startsWith(prefix)) {
                stored(CLUSTER, name).ifPresent(value -> defaults.put(name.substring(prefix.length()), value));
            }
        }
        return defaults;
    }

    public boolean isTopicDeletionEnabled() {
        return !"false".equals(entities.cluster().get(ClusterConfigCatalog.DELETE_TOPIC_ENABLE));
    }

    /** Whether the whole cluster is backed up (O21). */
    public boolean isBackupEnabled() {
        return "true".equals(entities.cluster().get(ClusterConfigCatalog.BACKUP));
    }

    /** Returns the id under which this cluster writes backups (O22), or an empty string if it has none yet. */
    public String backupWriter() {
        return entities.of(EntityType.CLUSTER, BACKUP_ENTITY).getOrDefault(BACKUP_WRITER, "");
    }

    /** Returns the configs that a new topic of a user gets. With the backup, it is tiered unless it opts out. */
    public SortedMap<String, String> withBackup(Map<String, String> configs) {
        var all = new TreeMap<>(configs);
        if (isBackupEnabled()) {
            all.putIfAbsent(TieringConfigs.ENABLE, "true");
        }
        return all;
    }
}
