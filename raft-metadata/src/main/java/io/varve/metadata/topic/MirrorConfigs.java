// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Which configs of a mirror topic belong to its link (X15). The metadata machine uses this, so a change needs a new feature level. */
public final class MirrorConfigs {

    private static final Set<String> LOCAL = Set.of(
            TopicConfigCatalog.DELETION_PROTECTION,
            TopicConfigCatalog.DURABILITY,
            TopicConfigCatalog.MIN_INSYNC_REPLICAS,
            TopicConfigCatalog.UNCLEAN_RECOVERY,
            "unclean.leader.election.enable",
            "leader.replication.throttled.replicas",
            "follower.replication.throttled.replicas",
            "flush.messages",
            "flush.ms",
            TopicConfigCatalog.SCHEMA_REGISTRY);

    private static final List<String> TIERING_PREFIXES = List.of("remote.", "local.retention.");

    private MirrorConfigs() {}

    /** Returns whether a link copies this config. Each cluster decides its own replication, durability, tiering and protection. */
    public static boolean isCopied(String name) {
        return !LOCAL.contains(name) && TIERING_PREFIXES.stream().noneMatch(name::startsWith);
    }

    /** Returns the configs of a new mirror topic: the given ones, which include this cluster's defaults for those that are not copied, and the link's. */
    public static SortedMap<String, String> merge(Map<String, String> source, LinkSpec link) {
        var configs = new TreeMap<>(source);
        configs.putAll(link.configs());
        return configs;
    }

    /** Returns the configs that an existing topic should have. It keeps its durability, and the local configs that the link does not set. */
    public static SortedMap<String, String> merge(TopicImage topic, Map<String, String> source, LinkSpec link) {
        var copied = new TreeMap<>(source);
        copied.keySet().removeIf(name -> !isCopied(name));
        var configs = merge(copied, link);
        configs.remove(TopicConfigCatalog.DURABILITY);
        topic.configs().forEach((name, value) -> {
            if (!isCopied(name)) {
                configs.putIfAbsent(name, value);
            }
        });
        return configs;
    }
}
