// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupSettings;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.ConsumerGroupConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.EntityConfigCommands;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.proto.v1.AlterGroupConfigsRequest;
import io.varve.proto.v1.AlterGroupConfigsResponse;
import io.varve.proto.v1.ConfigSource;
import io.varve.proto.v1.ConfigValue;
import io.varve.proto.v1.DescribeGroupConfigsRequest;
import io.varve.proto.v1.DescribeGroupConfigsResponse;
import io.varve.proto.v1.ErrorReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Describes and changes the {@link ConsumerGroupConfigs}. {@link AdminOperations} states the contract. */
public final class ConsumerConfigAdmin {
    private final AdminContext context;
    private final Map<String, String> defaults = new TreeMap<>();

    ConsumerConfigAdmin(AdminContext context, GroupSettings node) {
        this.context = context;
        ConsumerGroupConfigs.all().forEach((name, key) -> defaults.put(name, key.defaultValue()));
        for (String protocol : ConsumerGroupConfigs.PROTOCOLS) {
            putDefault(protocol + ConsumerGroupConfigs.SESSION_TIMEOUT_MS, node.sessionTimeout());
            putDefault(protocol + ConsumerGroupConfigs.HEARTBEAT_INTERVAL_MS, node.heartbeatInterval());
        }
        putDefault(ConsumerGroupConfigs.INITIAL_DELAY_MS, node.classic().initialRebalanceDelay());
    }

    private void putDefault(String name, Duration time) {
        defaults.put(name, Long.toString(time.toMillis()));
    }

    /** Returns the configs of a group, by name. It checks no ACLs. */
    public List<ConfigValue> values(MetadataImage image, String group) {
        return values(ConsumerGroupConfigs.of(image, group));
    }

    private List<ConfigValue> values(Map<String, String> set) {
        return defaults.entrySet().stream()
                .filter(config ->
                        set.containsKey(config.getKey()) || !ConsumerGroupConfigs.INTERNAL.contains(config.getKey()))
                .map(config -> ConfigValue.newBuilder()
                        .setName(config.getKey())
                        .setValue(set.getOrDefault(config.getKey(), config.getValue()))
                        .setDefaultValue(config.getValue())
                        .setSource(
                                set.containsKey(config.getKey())
                                        ? ConfigSource.CONFIG_SOURCE_GROUP
                                        : ConfigSource.CONFIG_SOURCE_DEFAULT)
                        .setUnit(config.getKey().endsWith(".ms") ? "ms" : "")
                        .build())
                .toList();
    }

    public DescribeGroupConfigsResponse describeGroupConfigs(Caller caller, DescribeGroupConfigsRequest request) {
        caller.authorize(request);
        requireNoQueue(request.getGroup());
        return DescribeGroupConfigsResponse.newBuilder()
                .addAllConfigs(values(context.image().get(), request.getGroup()))
                .build();
    }

    public CompletableFuture<AlterGroupConfigsResponse> alterGroupConfigs(
            Caller caller, AlterGroupConfigsRequest request) {
        caller.authorize(request);
        requireNoQueue(request.getGroup());
        return apply(caller, request, false);
    }

    /**
     * For Kafka's clients, whose requests may also have configs of a queue. It may be called on an event loop.
     *
     * @param replaces whether the configs that are not set return to their defaults
     */
    public CompletableFuture<AlterGroupConfigsResponse> alter(
            Caller caller, AlterGroupConfigsRequest request, boolean replaces) {
        caller.authorize(request);
        return context.onCallThread(caller, (AlterGroupConfigsRequest same) -> apply(caller, same, replaces))
                .submit(request);
    }

    private void requireNoQueue(String group) {
        if (context.image().get().hasGroupConfig(group)) {
            throw new BrokerException(GroupConflicts.isQueue(group));
        }
    }

    private CompletableFuture<AlterGroupConfigsResponse> apply(
            Caller caller, AlterGroupConfigsRequest request, boolean replaces) {
        String group = request.getGroup();
        if (group.isBlank() || group.length() > GroupConfigCatalog.MAX_GROUP_ID_LENGTH) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_GROUP_ID,
                    "a group id must have 1 to %d characters, but has %d"
                            .formatted(
                                    GroupConfigCatalog.MAX_GROUP_ID_LENGTH,
                                    group.strip().length()));
        }
        var command = new AlterEntityConfigs(EntityType.GROUP, group, replaces, changes(request));
        MetadataImage image = context.image().get();
        Map<String, String> outcome = EntityConfigCommands.outcome(image, command);
        ConsumerGroupConfigs.PROTOCOLS.forEach(protocol -> requireHeartbeatsInSession(group, protocol, outcome));
        var response = AlterGroupConfigsResponse.newBuilder()
                .addAllConfigs(values(outcome))
                .build();
        if (outcome.isEmpty() && image.featureLevel() < FeatureRange.STREAMS_GROUPS) {
            return CompletableFuture.completedFuture(response);
        }
        FeatureLevels.refusal(image, command)
                .or(() -> EntityConfigCommands.refusal(image, command))
                .ifPresent(refusal -> {
                    throw new BrokerException(AdminErrors.of(refusal));
                });
        return request.getValidateOnly()
                ? CompletableFuture.completedFuture(response)
                : Futures.withBrokerErrors(context.controllerFor(caller).alterEntityConfigs(command))
                        .thenApply(_ -> response);
    }

    private static SortedMap<String, Optional<String>> changes(AlterGroupConfigsRequest request) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        request.getSetMap().forEach((name, text) -> {
            TopicConfigKey key = ConsumerGroupConfigs.all().get(name);
            String value = GroupConfigAdmin.bounded(key == null ? text : key.plain(text));
            ConsumerGroupConfigs.problem(GroupConfigAdmin.bounded(name), value).ifPresent(problem -> {
                throw invalid(request.getGroup(), problem);
            });
            changes.put(name, Optional.of(value));
        });
        for (String name : request.getUnsetList()) {
            if (!ConsumerGroupConfigs.all().containsKey(name)) {
                throw invalid(
                        request.getGroup(),
                        ConsumerGroupConfigs.problem(GroupConfigAdmin.bounded(name), "")
                                .orElseThrow());
            }
            if (request.containsSet(name)) {
                throw AdminErrors.invalid("group config " + name + " cannot be both set and unset");
            }
            changes.put(name, Optional.empty());
        }
        return changes;
    }

    private void requireHeartbeatsInSession(String group, String protocol, Map<String, String> set) {
        String heartbeat = protocol + ConsumerGroupConfigs.HEARTBEAT_INTERVAL_MS;
        String session = protocol + ConsumerGroupConfigs.SESSION_TIMEOUT_MS;
        long heartbeatMillis = Long.parseLong(set.getOrDefault(heartbeat, defaults.get(heartbeat)));
        long sessionMillis = Long.parseLong(set.getOrDefault(session, defaults.get(session)));
        if (heartbeatMillis >= sessionMillis) {
            throw invalid(
                    group,
                    "%s = %d must be below %s = %d".formatted(heartbeat, heartbeatMillis, session, sessionMillis));
        }
    }

    private static BrokerException invalid(String group, String problem) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_CONFIG, "group " + group + ": " + problem);
    }
}
