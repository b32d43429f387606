// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.errors.UnknownTopicOrPartitionException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AdminConfigsTest extends NodeFixture {
    private static final String RETENTION = "retention.ms";
    private final AdminConfigs admin = client.admin().configs();

    @BeforeEach
    void start() {
        node.createTopic("t", 1);
    }

    @Test
    void shouldCheckSetAndUnsetConfigs() {
        TopicConfigChange week = TopicConfigChange.of("t").set(RETENTION, 5);
        assertThat(admin.validateTopicConfigs(List.of(week)).join().get(0).configs())
                .extracting(TopicConfigResult.Changed::after)
                .containsExactly("5");
        assertThat(retention().source()).isEqualTo(ConfigValue.Source.DEFAULT);

        admin.alterTopicConfigs(week).join();
        assertThat(retention().value()).isEqualTo("5");
        assertThat(retention().source()).isEqualTo(ConfigValue.Source.TOPIC);

        TopicConfigResult back = admin.alterTopicConfigs(
                        TopicConfigChange.of("t").unset(RETENTION))
                .join();
        assertThat(back.configs())
                .extracting(TopicConfigResult.Changed::source)
                .containsExactly(ConfigValue.Source.DEFAULT);
        assertThat(retention().value()).isEqualTo(retention().defaultValue());
    }

    private ConfigValue retention() {
        Map<String, ConfigValue> configs =
                admin.describeTopicConfigs("t").join().configs();
        assertThat(configs).containsOnlyKeys(RETENTION);
        return configs.values().iterator().next();
    }

    @Test
    void shouldReportEachTopicOfABatch() {
        assertThat(admin.describeTopicConfigs(List.of("nope", "t")).join())
                .extracting(topic -> topic.error().isPresent())
                .containsExactly(true, false);
        TopicConfigChange lost = TopicConfigChange.of("nope").set(RETENTION, 5);
        assertThat(admin.alterTopicConfigs(
                                List.of(lost, TopicConfigChange.of("t").set(RETENTION, 5)))
                        .join())
                .extracting(result -> result.error().isPresent())
                .containsExactly(true, false);
        assertThatThrownBy(() -> admin.describeTopicConfigs("nope").join())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
        assertThatThrownBy(() -> admin.alterTopicConfigs(lost).join())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void shouldDescribeNodeConfigsAndListConfigKeys() {
        assertThat(admin.describeNodeConfigs(7).join())
                .containsExactly(Map.entry(
                        "node.id",
                        new ConfigValue("node.id", "7", "", ConfigValue.Source.NODE_FILE, "node.yaml:1", "", true)));
        assertThat(admin.listTopicConfigKeys().join())
                .extracting(ConfigKey::name)
                .containsExactly(RETENTION);
        assertThat(admin.listNodeConfigKeys().join())
                .extracting(ConfigKey::name)
                .containsExactly("node.id");
    }
}
