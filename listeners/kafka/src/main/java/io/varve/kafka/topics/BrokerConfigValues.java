// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigKey;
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
import org.jspecify.annotations.Nullable;

/** A node's settings under their own names, and under the names that programs read from a Kafka broker. Only cluster configs are writable. */
final class BrokerConfigValues {
    private static final String TOPIC_DEFAULT = "topic.default.";

    private final Map<String, ConfigValue> settings = new TreeMap<>();
    private final SortedMap<String, DescribeConfigsResourceResult> values = new TreeMap<>();
    private final int replicationFactor;

    private BrokerConfigValues(List<ConfigValue> settings, MetadataImage image) {
        settings.forEach(setting -> this.settings.put(setting.getName(), setting));
        this.replicationFactor =
                TopicLimits.defaultReplicationFactor(image.brokers().size());
    }

    /** @param settings the settings of the node that is described, which may run the previous release */
    static List<DescribeConfigsResourceResult> of(List<ConfigValue> settings, MetadataImage image) {
        BrokerConfigValues all = new BrokerConfigValues(settings, image);
        settings.forEach(setting -> all.alias(setting.getName(), setting.getName(), ConfigType.STRING));
        all.addAliases();
        all.addTopicDefaults();
        all.addConstants(image);
        for (ClusterConfigKey key : ClusterConfigCatalog.all().values()) {
            if (all.settings.containsKey(key.name()) && key.topicConfig().isEmpty()) {
                all.alias(key.kafkaName(), key.name(), TopicConfigValues.type(key.definition()));
            }
        }
        return List.copyOf(all.values.values());
    }

    /** Returns the values that are set for the whole cluster, under Kafka's names. */
    static List<DescribeConfigsResourceResult> ofCluster(List<ConfigValue> configs, MetadataImage image) {
        return of(configs, image).stream()
                .filter(value -> value.configSource() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG.id())
                .filter(value -> !value.readOnly() && !value.name().equals(BrokerConfigChanges.UNCLEAN_RECOVERY))
                .filter(value -> ClusterConfigCatalog.find(value.name())
                        .map(key -> key.kafkaName().equals(value.name()))
                        .orElse(true))
                .toList();
    }

    private void addAliases() {
        alias("node.id", "node.id", ConfigType.INT);
        alias("broker.id", "node.id", ConfigType.INT);
        alias("broker.rack", "node.rack", ConfigType.STRING);
        alias("log.dirs", "storage.directories", ConfigType.STRING);
        alias("log.retention.check.interval.ms", "retention.check.interval.ms", ConfigType.LONG);
        alias("transaction.max.timeout.ms", "transaction.max.timeout.ms", ConfigType.INT);
        alias("auto.create.topics.enable", "auto.create.topics.enable", ConfigType.BOOLEAN);
    }

    private void addTopicDefaults() {
        for (ClusterConfigKey key : ClusterConfigCatalog.all().values()) {
            key.topicConfig()
                    .filter(config -> !key.kafkaName().equals(key.name()))
                    .ifPresent(config -> topicDefault(
                            key.kafkaName(), config, TopicConfigValues.type(key(config)), UnaryOperator.identity()));
        }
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
        add("num.partitions", CreateTopics.DEFAULT_PARTITIONS, ConfigType.INT, null);
        add("default.replication.factor", replicationFactor, ConfigType.INT, null);
        add("offsets.topic.num.partitions", GroupSettings.PARTITIONS, ConfigType.INT, null);
        add("offsets.topic.replication.factor", offsetsReplicas, ConfigType.SHORT, null);
        int transactionReplicas = image.topic(TransactionSettings.TOPIC.name())
                .map(TopicImage::replicationFactor)
                .orElse(replicationFactor);
        add("transaction.state.log.num.partitions", TransactionSettings.TOPIC.shards(), ConfigType.INT, null);
        add("transaction.state.log.replication.factor", transactionReplicas, ConfigType.SHORT, null);
        add("transaction.partition.verification.enable", true, ConfigType.BOOLEAN, null);
        add(
                "transactional.id.expiration.ms",
                TransactionSettings.DEFAULT.idExpiry().toMillis(),
                ConfigType.INT,
                null);
        add("delete.topic.enable", true, ConfigType.BOOLEAN, null);
        add("log.cleaner.enable", true, ConfigType.BOOLEAN, null);
    }

    private void alias(String name, String settingName, ConfigType type) {
        ConfigValue setting = settings.get(settingName);
        if (setting != null) {
            add(name, setting.getValue(), type, setting);
        }
    }

    /** Adds the default of a topic config, as it applies to topics that are created through this node. */
    private void topicDefault(String name, String config, ConfigType type, UnaryOperator<String> convert) {
        Optional<String> set = Optional.ofNullable(settings.get(TOPIC_DEFAULT + config))
                .map(setting -> TopicConfigCatalog.plain(config, setting.getValue()));
        String builtIn = config.equals(TopicConfigCatalog.MIN_INSYNC_REPLICAS)
                ? Integer.toString(TopicConfigCatalog.defaultMinIsr(replicationFactor))
                : key(config).defaultValue();
        add(name, convert.apply(set.orElse(builtIn)), type, settings.get(TOPIC_DEFAULT + config));
    }

    private static TopicConfigKey key(String config) {
        return Objects.requireNonNull(TopicConfigCatalog.accepted().get(config));
    }

    /** Rounds down; -1 still means no limit. */
    private static String hours(String millis) {
        long value = Long.parseLong(millis);
        return Long.toString(value < 0 ? -1 : Math.min(Integer.MAX_VALUE, TimeUnit.MILLISECONDS.toHours(value)));
    }

    private static ConfigSource source(@Nullable ConfigValue setting) {
        if (setting == null) {
            return ConfigSource.DEFAULT_CONFIG;
        }
        return switch (setting.getSource()) {
            case CONFIG_SOURCE_DEFAULT -> ConfigSource.DEFAULT_CONFIG;
            case CONFIG_SOURCE_CLUSTER -> ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
            case CONFIG_SOURCE_NODE_OVERRIDE -> ConfigSource.DYNAMIC_BROKER_CONFIG;
            default -> ConfigSource.STATIC_BROKER_CONFIG;
        };
    }

    /** @param setting what the value comes from; null for a default */
    private void add(String name, Object value, ConfigType type, @Nullable ConfigValue setting) {
        ConfigSource source = source(setting);
        values.put(
                name,
                new DescribeConfigsResourceResult()
                        .setName(name)
                        .setValue(value.toString())
                        .setReadOnly(ClusterConfigCatalog.find(name).isEmpty()
                                && !name.equals(ConfigDialect.UNCLEAN_ELECTION))
                        .setConfigSource(source.id())
                        .setConfigType(type.id()));
    }
}
