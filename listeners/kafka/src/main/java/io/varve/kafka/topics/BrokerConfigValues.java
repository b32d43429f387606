// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicLimits;
import io.varve.proto.v1.ConfigValue;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** A node's settings under their own names, and under the names that programs read from a Kafka broker. All are read-only. */
final class BrokerConfigValues {
    private static final String TOPIC_DEFAULT = "topic.default.";
    private static final String AUTO_CREATE = "auto.create.topics.enable";

    /** Kafka's name for the broker's default of a topic config, and that config. */
    private static final Map<String, String> TOPIC_DEFAULTS = Map.ofEntries(
            Map.entry("compression.type", TopicConfigCatalog.COMPRESSION_TYPE),
            Map.entry("log.cleaner.delete.retention.ms", TopicConfigCatalog.DELETE_RETENTION_MS),
            Map.entry("log.cleaner.max.compaction.lag.ms", TopicConfigCatalog.MAX_COMPACTION_LAG_MS),
            Map.entry("log.cleaner.min.cleanable.ratio", TopicConfigCatalog.MIN_CLEANABLE_DIRTY_RATIO),
            Map.entry("log.cleaner.min.compaction.lag.ms", TopicConfigCatalog.MIN_COMPACTION_LAG_MS),
            Map.entry("log.cleanup.policy", TopicConfigCatalog.CLEANUP_POLICY),
            Map.entry("log.index.interval.bytes", TopicConfigCatalog.INDEX_INTERVAL_BYTES),
            Map.entry("log.message.timestamp.after.max.ms", TopicConfigCatalog.MESSAGE_TIMESTAMP_AFTER_MAX_MS),
            Map.entry("log.message.timestamp.before.max.ms", TopicConfigCatalog.MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
            Map.entry("log.message.timestamp.type", TopicConfigCatalog.MESSAGE_TIMESTAMP_TYPE),
            Map.entry("log.retention.bytes", TopicConfigCatalog.RETENTION_BYTES),
            Map.entry("log.retention.ms", TopicConfigCatalog.RETENTION_MS),
            Map.entry("log.roll.ms", TopicConfigCatalog.SEGMENT_MS),
            Map.entry("log.segment.bytes", TopicConfigCatalog.SEGMENT_BYTES),
            Map.entry("message.max.bytes", TopicConfigCatalog.MAX_MESSAGE_BYTES),
            Map.entry("min.insync.replicas", TopicConfigCatalog.MIN_INSYNC_REPLICAS));

    private final Map<String, ConfigValue> settings = new TreeMap<>();
    private final SortedMap<String, DescribeConfigsResourceResult> values = new TreeMap<>();
    private final int replicationFactor;

    private BrokerConfigValues(List<ConfigValue> settings, MetadataImage image) {
        settings.forEach(setting -> this.settings.put(setting.getName(), setting));
        this.replicationFactor =
                TopicLimits.defaultReplicationFactor(image.brokers().size());
    }

    /** @param settings of the node that is described, which may run the previous release */
    static List<DescribeConfigsResourceResult> of(List<ConfigValue> settings, MetadataImage image) {
        BrokerConfigValues all = new BrokerConfigValues(settings, image);
        settings.forEach(setting -> all.alias(setting.getName(), setting.getName(), ConfigType.STRING));
        all.addAliases();
        all.addTopicDefaults();
        all.addConstants(image);
        return List.copyOf(all.values.values());
    }

    private void addAliases() {
        alias("node.id", "node.id", ConfigType.INT);
        alias("broker.id", "node.id", ConfigType.INT);
        alias("broker.rack", "node.rack", ConfigType.STRING);
        alias("log.dirs", "storage.directories", ConfigType.STRING);
        alias("log.retention.check.interval.ms", "retention.check.interval.ms", ConfigType.LONG);
        alias("transaction.max.timeout.ms", "transaction.max.timeout.ms", ConfigType.INT);
        add(AUTO_CREATE, "false", ConfigType.BOOLEAN, false); // A node of the previous release lacks the setting.
        alias(AUTO_CREATE, AUTO_CREATE, ConfigType.BOOLEAN);
    }

    private void addTopicDefaults() {
        TOPIC_DEFAULTS.forEach((name, config) ->
                topicDefault(name, config, TopicConfigValues.type(key(config)), UnaryOperator.identity()));
        topicDefault("log.retention.hours", TopicConfigCatalog.RETENTION_MS, ConfigType.INT, BrokerConfigValues::hours);
        topicDefault("log.roll.hours", TopicConfigCatalog.SEGMENT_MS, ConfigType.INT, BrokerConfigValues::hours);
        topicDefault(
                ConfigDialect.UNCLEAN_ELECTION,
                TopicConfigCatalog.UNCLEAN_RECOVERY,
                ConfigType.BOOLEAN,
                ConfigDialect::unclean);
    }

    private void addConstants(MetadataImage image) {
        int offsetsReplicas = image.topic(GroupCoordinator.TOPIC)
                .map(TopicImage::replicationFactor)
                .orElse(replicationFactor);
        add("num.partitions", CreateTopics.DEFAULT_PARTITIONS, ConfigType.INT, false);
        add("default.replication.factor", replicationFactor, ConfigType.INT, false);
        add("offsets.topic.num.partitions", GroupSettings.PARTITIONS, ConfigType.INT, false);
        add("offsets.topic.replication.factor", offsetsReplicas, ConfigType.SHORT, false);
        int transactionReplicas = image.topic(TransactionSettings.TOPIC.name())
                .map(TopicImage::replicationFactor)
                .orElse(replicationFactor);
        add("transaction.state.log.num.partitions", TransactionSettings.TOPIC.shards(), ConfigType.INT, false);
        add("transaction.state.log.replication.factor", transactionReplicas, ConfigType.SHORT, false);
        add("transaction.partition.verification.enable", true, ConfigType.BOOLEAN, false);
        add(
                "transactional.id.expiration.ms",
                TransactionSettings.DEFAULT.idExpiry().toMillis(),
                ConfigType.INT,
                false);
        add("delete.topic.enable", true, ConfigType.BOOLEAN, false);
        add("log.cleaner.enable", true, ConfigType.BOOLEAN, false);
    }

    private void alias(String name, String settingName, ConfigType type) {
        ConfigValue setting = settings.get(settingName);
        if (setting != null) {
            boolean isSet = setting.getSource() != io.varve.proto.v1.ConfigSource.CONFIG_SOURCE_DEFAULT;
            add(name, setting.getValue(), type, isSet);
        }
    }

    /** Adds what a topic gets that is created through this node without the config. */
    private void topicDefault(String name, String config, ConfigType type, UnaryOperator<String> convert) {
        Optional<String> set = Optional.ofNullable(settings.get(TOPIC_DEFAULT + config))
                .map(setting -> TopicConfigCatalog.plain(config, setting.getValue()));
        String builtIn = config.equals(TopicConfigCatalog.MIN_INSYNC_REPLICAS)
                ? Integer.toString(TopicConfigCatalog.defaultMinIsr(replicationFactor))
                : key(config).defaultValue();
        add(name, convert.apply(set.orElse(builtIn)), type, set.isPresent());
    }

    private static TopicConfigKey key(String config) {
        return Objects.requireNonNull(TopicConfigCatalog.accepted().get(config));
    }

    /** Rounds down; -1 still means no limit. */
    private static String hours(String millis) {
        long value = Long.parseLong(millis);
        return Long.toString(value < 0 ? -1 : Math.min(Integer.MAX_VALUE, TimeUnit.MILLISECONDS.toHours(value)));
    }

    private void add(String name, Object value, ConfigType type, boolean isSet) {
        ConfigSource source = isSet ? ConfigSource.STATIC_BROKER_CONFIG : ConfigSource.DEFAULT_CONFIG;
        values.put(
                name,
                new DescribeConfigsResourceResult()
                        .setName(name)
                        .setValue(value.toString())
                        .setReadOnly(true)
                        .setConfigSource(source.id())
                        .setConfigType(type.id()));
    }
}
