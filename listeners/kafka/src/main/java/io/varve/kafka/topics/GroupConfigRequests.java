// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.varve.broker.Broker;
import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.ConsumerGroupConfigs;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.proto.v1.AlterGroupConfigsRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/** Converts between Kafka's config requests and the configs of a group. An invalid request throws Kafka's exception for it. */
final class GroupConfigRequests {

    /** @param replaces whether the configs that are not set return to their defaults */
    record Change(Map<String, String> set, Set<String> unset, boolean replaces) {
        private Change part(Predicate<String> names) {
            return new Change(Maps.filterKeys(set, names::test), Sets.filter(unset, names::test), replaces);
        }

        private boolean isEmpty() {
            return !replaces && set.isEmpty() && unset.isEmpty();
        }
    }

    private GroupConfigRequests() {}

    /** Returns every config, including those that have their default. */
    static List<TopicConfigValues.Value> values(Broker broker, MetadataImage image, String group) {
        Stream<TopicConfigValues.Value> ofConsumers = broker.admin().consumerConfigs().values(image, group).stream()
                .map(config -> {
                    TopicConfigKey key =
                            Objects.requireNonNull(ConsumerGroupConfigs.all().get(config.getName()));
                    boolean isSet = config.getSource() == io.varve.proto.v1.ConfigSource.CONFIG_SOURCE_GROUP;
                    return value(key, config.getValue(), config.getDefaultValue(), isSet);
                });
        GroupConfig config = image.groupConfig(group);
        GroupConfig effective = config.withDefaultsOf(image);
        Stream<TopicConfigValues.Value> ofQueues = GroupConfigCatalog.all().values().stream()
                .filter(key -> GroupConfigCatalog.namesAt(image.featureLevel()).contains(key.name()))
                .map(key -> value(
                        key,
                        effective.value(key.name()),
                        key.defaultValue(),
                        config.values().containsKey(key.name())));
        return Stream.concat(ofConsumers, ofQueues).toList();
    }

    private static TopicConfigValues.Value value(TopicConfigKey key, String value, String defaultValue, boolean isSet) {
        ConfigSource source = isSet ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG;
        return new TopicConfigValues.Value(key.name(), value, defaultValue, source, type(key), false, key.meaning());
    }

    /** Applies a change. The configs of consumers and those of a queue are stored separately, so both parts are checked first. */
    static CompletableFuture<?> apply(Broker broker, Caller caller, String group, Change change, boolean validateOnly) {
        Change ofConsumers = change.part(ConsumerGroupConfigs::covers);
        Change ofQueue = change.part(name -> !ConsumerGroupConfigs.covers(name));
        Function<Boolean, CompletableFuture<?>> both = isCheck -> {
            var request = AlterGroupConfigsRequest.newBuilder()
                    .setGroup(group)
                    .putAllSet(ofConsumers.set())
                    .addAllUnset(ofConsumers.unset())
                    .setValidateOnly(isCheck);
            CompletableFuture<?> first = ofConsumers.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : broker.admin().consumerConfigs().alter(caller, request.build(), change.replaces());
            GroupConfigAdmin queues = broker.admin().groupConfigs();
            return ofQueue.isEmpty()
                    ? first
                    : first.thenCompose(_ -> change.replaces()
                            ? queues.replace(caller, group, ofQueue.set(), isCheck)
                            : queues.alter(caller, group, ofQueue.set(), ofQueue.unset(), isCheck));
        };
        return validateOnly || ofConsumers.isEmpty() || ofQueue.isEmpty()
                ? both.apply(validateOnly)
                : both.apply(true).thenCompose(_ -> both.apply(false));
    }

    private static ConfigType type(TopicConfigKey key) {
        return key.kind() instanceof WholeNumber number && number.max() <= Integer.MAX_VALUE
                ? ConfigType.INT
                : TopicConfigValues.type(key);
    }

    static Change replace(List<AlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        configs.forEach(config -> set.put(config.name(), value(config.name(), config.value())));
        return new Change(set, Set.of(), true);
    }

    static Change change(List<IncrementalAlterConfigsRequestData.AlterableConfig> configs) {
        Map<String, String> set = new TreeMap<>();
        Set<String> unset = new TreeSet<>();
        Set<String> seen = new HashSet<>();
        for (var config : configs) {
            String name = config.name();
            OpType operation = OpType.forId(config.configOperation());
            if (!seen.add(name)) {
                throw Errors.INVALID_REQUEST.exception("group config " + name + " is changed twice");
            } else if (operation == null) {
                throw Errors.INVALID_REQUEST.exception("group config " + name + ": the operation is "
                        + config.configOperation() + ", but must be 0 to 3");
            } else if (operation == OpType.SET) {
                set.put(name, value(name, config.value()));
            } else if (operation != OpType.DELETE) {
                throw Errors.INVALID_CONFIG.exception(
                        "group config " + name + " is not a list: use SET instead of " + operation);
            } else if (GroupConfigCatalog.all().containsKey(name)
                    || ConsumerGroupConfigs.all().containsKey(name)) {
                unset.add(name); // Deleting an unknown config changes nothing.
            }
        }
        return new Change(set, unset, false);
    }

    private static String value(String name, @Nullable String value) {
        if (value == null) {
            throw Errors.INVALID_REQUEST.exception(
                    "group config " + name + " has no value: leave it out or delete it to restore the default");
        }
        return value;
    }
}
