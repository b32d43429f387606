// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.Text;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configs of consumer groups and Streams groups, under Kafka's names. A group's values are the {@link EntityType#GROUP} entity of its id. They can be
 * set before the group exists, and outlive it.
 */
public final class ConsumerGroupConfigs {
    /** What the names of the configs begin with, which is also the value of a client's {@code group.protocol}. */
    public static final List<String> PROTOCOLS = List.of("consumer", "streams");

    public static final String SESSION_TIMEOUT_MS = ".session.timeout.ms";
    public static final String HEARTBEAT_INTERVAL_MS = ".heartbeat.interval.ms";
    public static final String INITIAL_DELAY_MS = "streams.initial.rebalance.delay.ms";

    /** The configs that are internal in Kafka. As there, a description has them only if they are set. */
    public static final Set<String> INTERNAL = Set.of("streams.task.offset.interval.ms", "streams.num.warmup.replicas");

    private static final String NO_EFFECT = "Accepted for compatibility with Kafka. It has no effect.";
    private static final SortedMap<String, TopicConfigKey> KEYS = keys();

    private ConsumerGroupConfigs() {}

    private static SortedMap<String, TopicConfigKey> keys() {
        List<TopicConfigKey> keys = new ArrayList<>();
        for (String protocol : PROTOCOLS) {
            keys.add(key(
                    protocol + SESSION_TIMEOUT_MS,
                    new WholeNumber(2000, 1_800_000),
                    "",
                    "How long the coordinator waits for a heartbeat before it removes a member."));
            keys.add(key(
                    protocol + HEARTBEAT_INTERVAL_MS,
                    new WholeNumber(100, 60_000),
                    "",
                    "How often a member sends a heartbeat. It must be below the session timeout."));
            keys.add(key(
                    protocol + ".assignment.interval.ms",
                    new WholeNumber(0, 15_000),
                    "0",
                    "The minimum time between two assignments."));
            keys.add(key(
                    protocol + ".assignor.offload.enable", new OneOf(List.of("false", "true")), "false", NO_EFFECT));
        }
        keys.add(key(
                INITIAL_DELAY_MS,
                new WholeNumber(0, 1_800_000),
                "",
                "How long an empty group waits for further members before its first assignment."));
        keys.add(key(
                "streams.num.standby.replicas",
                new WholeNumber(0, 2),
                "0",
                "The number of other instances that keep a copy of each task's state."));
        keys.add(key(
                "streams.task.offset.interval.ms",
                new WholeNumber(15_000, Integer.MAX_VALUE),
                "60000",
                "How often a member reports the offsets of its tasks."));
        keys.add(key("streams.num.warmup.replicas", new WholeNumber(0, 20), "2", NO_EFFECT));
        keys.add(key("streams.acceptable.recovery.lag", new WholeNumber(0, Long.MAX_VALUE), "10000", NO_EFFECT));
        keys.add(key("streams.assignor.name", new OneOf(List.of("sticky")), "sticky", "The assignor of tasks."));
        keys.add(key(
                "streams.rack.aware.assignment.tags",
                new Text("a list of distinct names", ConsumerGroupConfigs::areDistinct),
                "",
                "The client tags that every member is expected to have."));
        var byName = new TreeMap<String, TopicConfigKey>();
        keys.forEach(key -> byName.put(key.name(), key));
        return Collections.unmodifiableSortedMap(byName);
    }

    private static TopicConfigKey key(String name, TopicConfigKey.Kind kind, String defaultValue, String meaning) {
        return new TopicConfigKey(name, kind, defaultValue, false, meaning);
    }

    private static boolean areDistinct(String list) {
        List<String> items = TopicConfigKey.items(list);
        return !items.contains("") && Set.copyOf(items).size() == items.size();
    }

    /** Returns the configs, by name. The default of a time is empty if the node's settings decide it. */
    public static SortedMap<String, TopicConfigKey> all() {
        return KEYS;
    }

    /** Whether a name, known or not, is meant for these groups and not for a queue. */
    public static boolean covers(String name) {
        return PROTOCOLS.stream().anyMatch(protocol -> name.startsWith(protocol + "."));
    }

    /** Returns the values that are set for a group. An import may have stored others, which are ignored. */
    public static Map<String, String> of(MetadataImage image, String group) {
        Map<String, String> stored = image.entityConfigs().of(EntityType.GROUP, group);
        if (stored.isEmpty()) {
            return stored;
        }
        var valid = new TreeMap<>(stored);
        valid.entrySet()
                .removeIf(config -> problem(config.getKey(), config.getValue()).isPresent());
        return valid;
    }

    public static Optional<String> problem(String name, String value) {
        TopicConfigKey key = KEYS.get(name);
        return key != null
                ? key.problem(value)
                : Optional.of("unknown group config \"" + name + "\", the nearest is \""
                        + TopicConfigCatalog.nearest(KEYS.keySet(), name) + "\"");
    }
}
