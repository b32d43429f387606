// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.varve.client.ConfigKey;
import io.varve.client.ConfigValue;
import io.varve.client.TopicConfigResult;
import io.varve.client.TopicConfigs;
import io.varve.proto.v1.AlterTopicConfigsResponse;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.DescribeTopicConfigsResponse;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts the responses of the config service to the types of the public API. */
final class ConfigAnswers {
    private ConfigAnswers() {}

    static List<TopicConfigs> topics(DescribeTopicConfigsResponse answer, int expected) {
        return Answers.sized(answer.getTopicsList(), expected, "DescribeTopicConfigs").stream()
                .map(topic -> new TopicConfigs(
                        topic.getTopic(),
                        values(topic.getConfigsList()),
                        Answers.error(topic.hasError(), topic.getError())))
                .toList();
    }

    /** Returns the values by name, in the order of the response. */
    static Map<String, ConfigValue> values(List<io.varve.proto.v1.ConfigValue> values) {
        Map<String, ConfigValue> byName = new LinkedHashMap<>();
        for (io.varve.proto.v1.ConfigValue value : values) {
            byName.put(
                    value.getName(),
                    new ConfigValue(
                            value.getName(),
                            value.getValue(),
                            value.getDefaultValue(),
                            source(value.getSource()),
                            value.getOrigin(),
                            value.getUnit(),
                            value.getFixed()));
        }
        return Collections.unmodifiableMap(byName);
    }

    static List<TopicConfigResult> changes(AlterTopicConfigsResponse answer, int expected) {
        return Answers.sized(answer.getResultsList(), expected, "AlterTopicConfigs").stream()
                .map(result -> new TopicConfigResult(
                        result.getTopic(),
                        result.getConfigsList().stream()
                                .map(config -> new TopicConfigResult.Changed(
                                        config.getName(),
                                        config.getBefore(),
                                        config.getAfter(),
                                        source(config.getSource()),
                                        config.getTakesEffect()))
                                .toList(),
                        Answers.error(result.hasError(), result.getError())))
                .toList();
    }

    static List<ConfigKey> keys(List<io.varve.proto.v1.ConfigKey> keys) {
        return keys.stream()
                .map(key -> new ConfigKey(
                        key.getName(),
                        key.getDefaultValue(),
                        key.getUnit(),
                        key.getAllowed(),
                        key.getMeaning(),
                        key.getTakesEffect()))
                .toList();
    }

    private static ConfigValue.Source source(ConfigSource source) {
        return Answers.constant(ConfigValue.Source.class, "CONFIG_SOURCE_", source);
    }
}
