// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Topic configs that Kafka accepts and that feature level 5 adds. */
class KafkaConfigsTest {
    private final World world = new World().nodes(1).atLevel(FeatureRange.KAFKA_TOPICS);
    private final World before = new World().nodes(1).atLevel(FeatureRange.KAFKA_TOPICS - 1);

    @ParameterizedTest
    @CsvSource({
        "segment.index.bytes, 1024",
        "segment.jitter.ms, 500",
        "file.delete.delay.ms, 0",
        "preallocate, true",
        "compression.zstd.level, -7",
        "local.retention.ms, 1000",
        "leader.replication.throttled.replicas, '0:1,1:2'",
        "follower.replication.throttled.replicas, *",
        "flush.ms, 0",
        "flush.messages, 1",
        "index.interval.bytes, 0",
        "cleanup.policy, ''"
    })
    void shouldStoreAConfigFromItsLevelOnAndNameTheUpgradeBefore(String name, String value) {
        Map<String, String> configs = Map.of(name, value);
        assertThat(world.create("a", 1, 1, configs).error()).isEmpty();
        assertThat(topic().configs()).isEqualTo(configs);
        assertThat(TopicConfigCatalog.of(topic()))
                .extracting(TopicConfigKey::name)
                .contains(name);
        assertThat(FeatureLevels.refusal(world.image(), "a", configs)).isEmpty();

        assertThat(before.create("a", 1, 1, configs).error()).isPresent();
        assertThat(FeatureLevels.refusal(before.image(), "a", configs)
                        .orElseThrow()
                        .toString())
                .contains("INVALID_CONFIG", name, "needs feature level 5", "varve cluster upgrade");
    }

    @ParameterizedTest
    @CsvSource({
        "segment.index.bytes, 3",
        "flush.messages, 0",
        "preallocate, maybe",
        "remote.storage.enable, maybe",
        "leader.replication.throttled.replicas, '0:1,x'",
        "cleanup.policy, 'compact,'"
    })
    void shouldRefuseAValueThatKafkaRefuses(String name, String value) {
        assertThat(world.create("a", 1, 1, Map.of(name, value))
                        .error()
                        .orElseThrow()
                        .message())
                .contains(name, value);
        assertThat(FeatureLevels.refusal(before.image(), "a", Map.of(name, value)))
                .isEmpty();
    }

    /** A refusal is stored with its request, so a voter of the previous release must arrive at the same words. */
    @Test
    void shouldRefuseInTheOldWordsBelowTheLevel() {
        var configs = Map.of("segment.jitter.ms", "5", "cleanup.policy", "", "index.interval.bytes", "0");
        assertThat(before.create("a", 1, 1, configs).error().orElseThrow().message())
                .isEqualTo(
                        "topic a: cleanup.policy = \"\" is not one of: delete, compact, compact,delete, delete,compact;"
                                + " index.interval.bytes = 0 is out of range: 64 to 1073741824;"
                                + " unknown topic config \"segment.jitter.ms\", the nearest is \"segment.bytes\"");
    }

    @Test
    void shouldNameTheUpgradeOnlyForANameThatItMakesPossible() {
        assertThat(FeatureLevels.refusal(before.image(), "__heartbeat", Map.of())
                        .orElseThrow()
                        .toString())
                .contains("INVALID_TOPIC_EXCEPTION", "needs feature level 5", "varve cluster upgrade");
        assertThat(FeatureLevels.refusal(before.image(), "__varve", Map.of())).isEmpty();
    }

    @Test
    void shouldNeverStoreAFlushLimitOnATopicThatIsNotFlushed() {
        assertThat(world.create("a", 1, 1, Map.of("durability", "written", "flush.messages", "1"))
                        .error()
                        .orElseThrow()
                        .message())
                .contains("flush.messages = 1 cannot be honoured with durability=written");

        world.create("a", 1, 1, Map.of("durability", "written"));
        assertThat(alter("flush.ms", "100").orElseThrow().message()).contains("flush.ms = 100 cannot be honoured");
        assertThat(alter("flush.ms", Long.toString(Long.MAX_VALUE))).isEmpty();
    }

    @Test
    void shouldNeitherDeleteNorCompactWithAnEmptyCleanupPolicy() {
        world.create("a", 1, 1, Map.of());
        assertThat(alter("cleanup.policy", "")).isEmpty();
        assertThat(TopicConfigCatalog.hasDeletePolicy(topic())).isFalse();
        assertThat(TopicConfigCatalog.isCompacted(topic())).isFalse();
    }

    private TopicImage topic() {
        return world.image().topic("a").orElseThrow();
    }

    private Optional<MetadataError> alter(String name, String value) {
        return world.apply(new AlterConfigs(topic().id(), new TreeMap<>(Map.of(name, Optional.of(value)))))
                .rejection();
    }
}
