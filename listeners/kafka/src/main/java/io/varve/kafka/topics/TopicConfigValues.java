// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.Ratio;
import io.varve.metadata.topic.TopicConfigKey.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Lists the effective configs of a topic under the names that Kafka's clients and tools expect. */
final class TopicConfigValues {
    /** @param readOnly whether the value cannot be changed after the topic is created */
    record Value(
            String name,
            String value,
            String defaultValue,
            ConfigSource source,
            ConfigType type,
            boolean readOnly,
            String meaning) {
        boolean isSet() {
            return source != ConfigSource.DEFAULT_CONFIG;
        }
    }

    private static final Set<String> INTS = Set.of(
            TopicConfig.COMPRESSION_GZIP_LEVEL_CONFIG,
            TopicConfig.COMPRESSION_LZ4_LEVEL_CONFIG,
            TopicConfig.COMPRESSION_ZSTD_LEVEL_CONFIG,
            TopicConfig.INDEX_INTERVAL_BYTES_CONFIG,
            TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG,
            TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
            TopicConfig.SEGMENT_BYTES_CONFIG,
            TopicConfig.SEGMENT_INDEX_BYTES_CONFIG);

    private TopicConfigValues() {}

    static List<Value> of(TopicImage topic) {
        return of(topic.configs(), topic.replicationFactor());
    }

    /** @param configs those that are set */
    static List<Value> of(Map<String, String> configs, int replicationFactor) {
        List<Value> values = new ArrayList<>();
        TopicConfigCatalog.accepted()
                .values()
                .forEach(key -> values.add(renamed(value(configs, replicationFactor, key))));
        values.add(new Value(
                ConfigDialect.TIMESTAMP_DIFFERENCE,
                ConfigDialect.UNLIMITED,
                ConfigDialect.UNLIMITED,
                ConfigSource.DEFAULT_CONFIG,
                ConfigType.LONG,
                true,
                "Replaced by message.timestamp.before.max.ms and message.timestamp.after.max.ms."));
        return values;
    }

    private static Value value(Map<String, String> configs, int replicationFactor, TopicConfigKey key) {
        String defaultValue = TopicConfigCatalog.defaultValue(replicationFactor, key.name());
        return new Value(
                key.name(),
                configs.getOrDefault(key.name(), defaultValue),
                defaultValue,
                configs.containsKey(key.name()) ? ConfigSource.TOPIC_CONFIG : ConfigSource.DEFAULT_CONFIG,
                type(key),
                key.fixedAtCreation(),
                key.meaning());
    }

    /** The unclean recovery has only Kafka's name, so that writing back what was read changes it once. */
    private static Value renamed(Value stored) {
        String storedName = TopicConfigCatalog.UNCLEAN_RECOVERY;
        if (!stored.name().equals(storedName)) {
            return stored;
        }
        return new Value(
                ConfigDialect.UNCLEAN_ELECTION,
                ConfigDialect.unclean(stored.value()),
                ConfigDialect.unclean(stored.defaultValue()),
                stored.source(),
                ConfigType.BOOLEAN,
                false,
                "Kafka's name for " + storedName
                        + ": true is balanced, and false is manual, or cautious if it is not set.");
    }

    static ConfigType type(TopicConfigKey key) {
        if (key.isList()) {
            return ConfigType.LIST;
        }
        return switch (key.kind()) {
            case OneOf oneOf -> oneOf.words().contains("false") ? ConfigType.BOOLEAN : ConfigType.STRING;
            case Text _ -> ConfigType.STRING;
            case Ratio _ -> ConfigType.DOUBLE;
            default -> INTS.contains(key.name()) ? ConfigType.INT : ConfigType.LONG;
        };
    }
}
