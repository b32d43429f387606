// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.KafkaConfigs;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.Kind;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.metadata.topic.TopicLimits;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The configs that are changed while the cluster runs. {@link ClusterConfigs} reads their values. */
public final class ClusterConfigCatalog {

    /** The prefix that precedes the name of a topic config, as in a node's settings. */
    public static final String TOPIC_DEFAULT = "topic.default.";

    /** The prefix that precedes the name of a queue config. */
    public static final String QUEUE_DEFAULT = "queue.default.";

    public static final String NUM_PARTITIONS = "num.partitions";
    public static final String REPLICATION_FACTOR = "default.replication.factor";
    public static final String LOG_LEVEL = "log.level";
    public static final String COMPACTION_RATE = "compaction.bytes.per.second";
    public static final String SCRUB_RATE = "scrub.bytes.per.second";
    public static final String LEADER_THROTTLE = "leader.replication.throttled.rate";
    public static final String FOLLOWER_THROTTLE = "follower.replication.throttled.rate";
    public static final String HEALING_REPLACE_AFTER_MS = "healing.replace.after.ms";
    public static final String HEALING_REBALANCE = "healing.rebalance.enable";
    public static final String HEALING_RATE = "healing.bytes.per.second";
    public static final String DELETE_TOPIC_ENABLE = "delete.topic.enable";
    public static final String BACKUP = "backup.enable";

    public static final String TIERED_BY_DEFAULT = TOPIC_DEFAULT + TieringConfigs.ENABLE;

    private static final long MAX_RATE = 64L << 30;
    private static final long YEAR_MILLIS = 366L * 24 * 60 * 60 * 1000;
    private static final String NEW_TOPICS = "for topics that are created afterwards";
    private static final String NEW_MOVES = "for reassignments that are submitted afterwards";

    /** By topic config, the name of its default on a Kafka broker. */
    private static final Map<String, String> KAFKA_NAMES = Map.ofEntries(
            Map.entry(TopicConfigCatalog.COMPRESSION_TYPE, "compression.type"),
            Map.entry(TopicConfigCatalog.DELETE_RETENTION_MS, "log.cleaner.delete.retention.ms"),
            Map.entry(TopicConfigCatalog.MAX_COMPACTION_LAG_MS, "log.cleaner.max.compaction.lag.ms"),
            Map.entry(TopicConfigCatalog.MIN_CLEANABLE_DIRTY_RATIO, "log.cleaner.min.cleanable.ratio"),
            Map.entry(TopicConfigCatalog.MIN_COMPACTION_LAG_MS, "log.cleaner.min.compaction.lag.ms"),
            Map.entry(TopicConfigCatalog.CLEANUP_POLICY, "log.cleanup.policy"),
            Map.entry(TopicConfigCatalog.INDEX_INTERVAL_BYTES, "log.index.interval.bytes"),
            Map.entry(TopicConfigCatalog.MESSAGE_TIMESTAMP_AFTER_MAX_MS, "log.message.timestamp.after.max.ms"),
            Map.entry(TopicConfigCatalog.MESSAGE_TIMESTAMP_BEFORE_MAX_MS, "log.message.timestamp.before.max.ms"),
            Map.entry(TopicConfigCatalog.MESSAGE_TIMESTAMP_TYPE, "log.message.timestamp.type"),
            Map.entry(TopicConfigCatalog.RETENTION_BYTES, "log.retention.bytes"),
            Map.entry(TopicConfigCatalog.RETENTION_MS, "log.retention.ms"),
            Map.entry(TopicConfigCatalog.SEGMENT_MS, "log.roll.ms"),
            Map.entry(TopicConfigCatalog.SEGMENT_BYTES, "log.segment.bytes"),
            Map.entry(TopicConfigCatalog.MAX_MESSAGE_BYTES, "message.max.bytes"),
            Map.entry(TopicConfigCatalog.MIN_INSYNC_REPLICAS, "min.insync.replicas"));

    private static final SortedMap<String, ClusterConfigKey> KEYS = keys();

    private ClusterConfigCatalog() {}

    /** Returns the configs by their stored names. */
    public static SortedMap<String, ClusterConfigKey> all() {
        return KEYS;
    }

    /** Finds a config by its stored name or by Kafka's. */
    public static Optional<ClusterConfigKey> find(String name) {
        return Optional.ofNullable(KEYS.get(name))
                .or(() -> KEYS.values().stream()
                        .filter(key -> key.kafkaName().equals(name))
                        .findFirst());
    }

    private static SortedMap<String, ClusterConfigKey> keys() {
        var keys = new TreeMap<String, ClusterConfigKey>();
        Stream.of(topicDefaults(), queueDefaults(), topicSizes(), nodeKeys(), healingKeys(), backupKeys(), guardKeys())
                .flatMap(List::stream)
                .forEach(key -> keys.put(key.name(), key));
        return Collections.unmodifiableSortedMap(keys);
    }

    private static List<ClusterConfigKey> topicDefaults() {
        return TopicConfigCatalog.acceptedAt(FeatureRange.ENTITY_CONFIGS).values().stream()
                .filter(config -> !KafkaConfigs.all().containsKey(config.name()))
                .map(config -> {
                    String name = TOPIC_DEFAULT + config.name();
                    String meaning = "The value of " + config.name() + " for topics that are created without it.";
                    return new ClusterConfigKey(
                            new TopicConfigKey(name, config.kind(), config.defaultValue(), false, meaning),
                            KAFKA_NAMES.getOrDefault(config.name(), name),
                            false,
                            NEW_TOPICS);
                })
                .toList();
    }

    private static List<ClusterConfigKey> queueDefaults() {
        return Stream.of(
                        GroupConfigCatalog.BACKOFF_MS,
                        GroupConfigCatalog.BACKOFF_MAX_MS,
                        GroupConfigCatalog.ISOLATION_LEVEL)
                .map(name -> Objects.requireNonNull(GroupConfigCatalog.all().get(name)))
                .map(config -> ofCluster(
                        QUEUE_DEFAULT + config.name(),
                        config.kind(),
                        config.defaultValue(),
                        "at once",
                        "The value of " + config.name()
                                + " for queues that do not set it, such as those of Kafka's share consumers."))
                .toList();
    }

    private static List<ClusterConfigKey> topicSizes() {
        return List.of(
                ofCluster(
                        NUM_PARTITIONS,
                        new WholeNumber(1, TopicLimits.MAX_PARTITIONS),
                        "1",
                        NEW_TOPICS,
                        "The number of partitions of a topic that is created without one, or automatically."),
                ofCluster(
                        REPLICATION_FACTOR,
                        new WholeNumber(1, Short.MAX_VALUE),
                        "",
                        NEW_TOPICS,
                        "The replication factor of a topic that is created without one, or automatically. It cannot"
                                + " exceed the number of nodes. By default it is the number of nodes, up to 3."));
    }

    private static List<ClusterConfigKey> nodeKeys() {
        var compaction = new TopicConfigKey(
                COMPACTION_RATE,
                new WholeNumber(64 << 10, MAX_RATE),
                Long.toString(MAX_RATE),
                false,
                "The maximum rate at which each node's compaction reads and writes, both counted together.");
        return List.of(
                ofNodes(
                        LOG_LEVEL,
                        new OneOf(List.of("ERROR", "WARN", "INFO", "DEBUG", "TRACE")),
                        "INFO",
                        "at once",
                        "The level of the nodes' own log messages. It does not affect the audit log."),
                new ClusterConfigKey(compaction, "log.cleaner.io.max.bytes.per.second", true, "at once"),
                ofNodes(
                        SCRUB_RATE,
                        new WholeNumber(0, MAX_RATE),
                        Long.toString(8 << 20),
                        "at once",
                        "The maximum rate at which each node rereads closed segments to detect corruption; 0 pauses it."),
                throttle(LEADER_THROTTLE, "from a replica on this node", "leader"),
                throttle(FOLLOWER_THROTTLE, "to a new replica on this node", "follower"));
    }

    private static ClusterConfigKey throttle(String name, String direction, String side) {
        return ofNodes(
                name,
                new WholeNumber(0, Long.MAX_VALUE),
                Long.toString(Long.MAX_VALUE),
                NEW_MOVES,
                "The throttle of reassignments that Kafka's clients submit, which copy " + direction
                        + " that the topic lists in " + side + ".replication.throttled.replicas."
                        + " It is set by kafka-reassign-partitions --throttle.");
    }

    private static List<ClusterConfigKey> healingKeys() {
        return List.of(
                ofCluster(
                        HEALING_REPLACE_AFTER_MS,
                        new WholeNumber(1000, YEAR_MILLIS),
                        "",
                        "at once",
                        "How long a node must be down before the cluster copies its replicas to other nodes. While"
                                + " this is not set, the cluster never does so by itself."),
                ofCluster(
                        HEALING_REBALANCE,
                        new OneOf(List.of("false", "true")),
                        "false",
                        "at once",
                        "Whether the cluster evens out replicas and leaders by itself after a node is added."),
                ofCluster(
                        HEALING_RATE,
                        new WholeNumber(0, MAX_RATE),
                        "0",
                        "for reassignments that start afterwards",
                        "The throttle of the reassignments that the cluster starts by itself, for each leader's node;"
                                + " 0 means no limit."));
    }

    private static List<ClusterConfigKey> backupKeys() {
        var flag = new OneOf(List.of("false", "true"));
        return List.of(
                ofCluster(
                        BACKUP,
                        flag,
                        "false",
                        "at once",
                        "Whether the whole cluster is backed up to the remote store. It tiers every topic that does"
                                + " not have remote.storage.enable=false. Only a super user can change it. It needs"
                                + " feature level 13."),
                ofCluster(
                        TIERED_BY_DEFAULT,
                        flag,
                        "false",
                        NEW_TOPICS,
                        "The value of remote.storage.enable for topics that are created without it. It needs feature"
                                + " level 13."));
    }

    private static List<ClusterConfigKey> guardKeys() {
        return List.of(ofCluster(
                DELETE_TOPIC_ENABLE,
                new OneOf(List.of("false", "true")),
                "true",
                "at once",
                "Whether clients can delete topics. It needs feature level 14."));
    }

    private static ClusterConfigKey ofCluster(
            String name, Kind kind, String defaultValue, String takesEffect, String meaning) {
        return new ClusterConfigKey(
                new TopicConfigKey(name, kind, defaultValue, false, meaning), name, false, takesEffect);
    }

    private static ClusterConfigKey ofNodes(
            String name, Kind kind, String defaultValue, String takesEffect, String meaning) {
        return new ClusterConfigKey(
                new TopicConfigKey(name, kind, defaultValue, false, meaning), name, true, takesEffect);
    }
}
