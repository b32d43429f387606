// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.proto.v1.ChangedConfig;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;

/** Describes the configs of topics. */
final class TopicConfigDescriptions {

    private TopicConfigDescriptions() {}

    static io.varve.proto.v1.TopicConfigs describe(MetadataImage image, String name) {
        var answer = io.varve.proto.v1.TopicConfigs.newBuilder().setTopic(name);
        Optional<TopicImage> topic = image.topic(name);
        if (topic.isEmpty()) {
            return answer.setError(AdminErrors.unknownTopic(name)).build();
        }
        TopicConfigCatalog.of(topic.get()).forEach(key -> answer.addConfigs(value(topic.get(), key)));
        return answer.build();
    }

    private static ConfigValue value(TopicImage topic, TopicConfigKey key) {
        return ConfigValue.newBuilder()
                .setName(key.name())
                .setValue(TopicConfigCatalog.value(topic, key.name()))
                .setDefaultValue(TopicConfigCatalog.defaultValue(topic, key.name()))
                .setSource(source(topic.configs().containsKey(key.name())))
                .setUnit(key.unit())
                .setFixed(key.fixedAtCreation())
                .build();
    }

    static List<io.varve.proto.v1.ConfigKey> keys() {
        return TopicConfigCatalog.accepted().values().stream()
                .map(key -> io.varve.proto.v1.ConfigKey.newBuilder()
                        .setName(key.name())
                        .setDefaultValue(key.defaultValue())
                        .setUnit(key.unit())
                        .setAllowed(key.kind().allowed())
                        .setMeaning(key.meaning())
                        .setTakesEffect(TopicConfigCatalog.takesEffect(key.name()))
                        .build())
                .toList();
    }

    /** @param before the topic before the changes, which must be valid */
    static List<ChangedConfig> changed(TopicImage before, SortedMap<String, Optional<String>> changes) {
        List<ChangedConfig> changed = new ArrayList<>();
        changes.forEach((name, value) -> changed.add(ChangedConfig.newBuilder()
                .setName(name)
                .setBefore(TopicConfigCatalog.value(before, name))
                .setAfter(Objects.requireNonNull(value.orElseGet(() -> TopicConfigCatalog.defaultValue(before, name))))
                .setSource(source(value.isPresent()))
                .setTakesEffect(TopicConfigCatalog.takesEffect(name))
                .build()));
        if (!before.usesRemotePrefix() && Optional.of("true").equals(changes.get(TieringConfigs.ENABLE))) {
            TieringConfigs.KEYS.stream()
                    .filter(key -> !changes.containsKey(key.name()))
                    .filter(key -> !TopicConfigCatalog.value(before, key.name()).equals(key.defaultValue()))
                    .forEach(key -> changed.add(activated(before, key)));
        }
        return changed;
    }

    /** A config that was stored while it had no effect, perhaps long ago, and that applies now that tiering is enabled. */
    private static ChangedConfig activated(TopicImage topic, TopicConfigKey key) {
        return ChangedConfig.newBuilder()
                .setName(key.name())
                .setBefore(key.defaultValue())
                .setAfter(TopicConfigCatalog.value(topic, key.name()))
                .setSource(source(true))
                .setTakesEffect("with tiering; it was stored earlier, and had no effect")
                .build();
    }

    private static ConfigSource source(boolean isSet) {
        return isSet ? ConfigSource.CONFIG_SOURCE_TOPIC : ConfigSource.CONFIG_SOURCE_DEFAULT;
    }
}
