// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.storage.Durability;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigChangeDecoderTest {
    private static final ConfigDialect DIALECT = new ConfigDialect(FeatureRange.SUPPORTED.max());

    @Test
    void shouldTakeOverWhatHasTheSameName() {
        TopicConfigChange change = ConfigChangeDecoder.change(
                DIALECT,
                topic(Map.of()),
                List.of(config(OpType.SET, "retention.ms", "1"), config(OpType.DELETE, "segment.ms", null)));
        assertThat(change.getSetMap()).containsExactly(Map.entry("retention.ms", "1"));
        assertThat(change.getUnsetList()).containsExactly("segment.ms");
    }

    @ParameterizedTest
    @CsvSource({"false,manual", "true,balanced"})
    void shouldCallUncleanElectionsByTheirNameHere(String theirs, String ours) {
        TopicConfigChange change = ConfigChangeDecoder.change(
                DIALECT, topic(Map.of()), List.of(config(OpType.SET, "unclean.leader.election.enable", theirs)));
        assertThat(change.getSetMap()).containsExactly(Map.entry("unclean.recovery", ours));
    }

    @Test
    void shouldPassOnKafkasStorageConfigsAlsoAtTheirDefaults() {
        TopicConfigChange change = ConfigChangeDecoder.change(
                DIALECT,
                topic(Map.of("leader.replication.throttled.replicas", "0:1")),
                List.of(
                        config(OpType.SET, "preallocate", "False"),
                        config(OpType.APPEND, "leader.replication.throttled.replicas", "0:2, 1:2"),
                        config(OpType.DELETE, "flush.ms", null)));
        assertThat(change.getSetMap())
                .isEqualTo(Map.of("preallocate", "false", "leader.replication.throttled.replicas", "0:1,0:2,1:2"));
        assertThat(change.getUnsetList()).containsExactly("flush.ms");
    }

    @Test
    void shouldDropTheDefaultsOfNewConfigsUntilTheClusterCanStoreThem() {
        TopicConfigChange change = ConfigChangeDecoder.change(
                new ConfigDialect(FeatureRange.BASELINE),
                topic(Map.of()),
                List.of(
                        config(OpType.SET, "force.partition.increase", "false"),
                        config(OpType.DELETE, "dead.letter.sources", null),
                        config(OpType.SET, "flush.messages", "1")));
        assertThat(change.getSetMap()).containsExactly(Map.entry("flush.messages", "1"));
        assertThat(change.getUnsetList()).isEmpty();
    }

    @Test
    void shouldNameTheSuccessorsOfATimestampBoundThatKafkaRemoved() {
        List<AlterableConfig> bound = List.of(config(OpType.SET, "message.timestamp.difference.max.ms", "5"));
        assertThatThrownBy(() -> ConfigChangeDecoder.change(DIALECT, topic(Map.of()), bound))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("message.timestamp.before.max.ms");
    }

    @Test
    void shouldAddToAListAndTakeFromIt() {
        TopicImage topic = topic(Map.of("cleanup.policy", "delete"));
        assertThat(ConfigChangeDecoder.change(
                                DIALECT, topic, List.of(config(OpType.APPEND, "cleanup.policy", "compact")))
                        .getSetMap())
                .containsEntry("cleanup.policy", "delete,compact");
        assertThat(ConfigChangeDecoder.change(
                                DIALECT,
                                topic(Map.of("cleanup.policy", "compact,delete")),
                                List.of(config(OpType.SUBTRACT, "cleanup.policy", "delete")))
                        .getSetMap())
                .containsEntry("cleanup.policy", "compact");
        assertThatThrownBy(() ->
                        ConfigChangeDecoder.change(DIALECT, topic, List.of(config(OpType.APPEND, "retention.ms", "1"))))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("retention.ms");
    }

    @Test
    void shouldSetBackWhatAReplacementDoesNotNameButNotWhatStaysForEver() {
        TopicImage topic = topic(Map.of("retention.ms", "1", "segment.ms", "2", "durability", "written"));
        TopicConfigChange change = ConfigChangeDecoder.replace(
                DIALECT,
                topic,
                List.of(new AlterConfigsRequestData.AlterableConfig()
                        .setName("segment.ms")
                        .setValue("3")));
        assertThat(change.getSetMap()).containsExactly(Map.entry("segment.ms", "3"));
        assertThat(change.getUnsetList()).containsExactly("retention.ms");
    }

    private static AlterableConfig config(
            OpType operation, String name, @org.jspecify.annotations.Nullable String value) {
        return new AlterableConfig()
                .setConfigOperation(operation.id())
                .setName(name)
                .setValue(value);
    }

    private static TopicImage topic(Map<String, String> configs) {
        return TopicImage.of(new UUID(1, 2), "orders", new TreeMap<>(configs), Durability.FLUSHED);
    }
}
