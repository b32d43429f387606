// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs.Mode;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.machine.GroupConfigCommands;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Describes and changes the configs of queues, with the permissions of Q22. <i>Thread-safe.</i> Every method may be called on an event
 * loop. One that returns a future never throws: the future fails with a {@link BrokerException}, or completes with the group's configs
 * once this node's image has them.
 */
public final class GroupConfigAdmin {

    /** Far more than there are configs. It bounds the work and the length of a refusal. */
    private static final int MAX_NAMES = 100;

    private static final int MAX_TEXT_LENGTH = 1000;

    private final AdminContext context;
    private final Function<String, CompletableFuture<Void>> requireNoConsumerGroup;

    GroupConfigAdmin(AdminContext context, Function<String, CompletableFuture<Void>> requireNoConsumerGroup) {
        this.context = context;
        this.requireNoConsumerGroup = requireNoConsumerGroup;
    }

    /** Sets and unsets configs, and keeps the others. Needs ALTER_CONFIGS on the group. */
    public CompletableFuture<GroupConfig> alter(
            Caller caller, String group, Map<String, String> set, Collection<String> unset, boolean validateOnly) {
        return submit(
                caller,
                Operation.OPERATION_ALTER_CONFIGS,
                group,
                () -> command(group, Mode.MERGE, set, unset),
                validateOnly);
    }

    /** Sets configs, and unsets all others. Needs ALTER_CONFIGS on the group. */
    public CompletableFuture<GroupConfig> replace(
            Caller caller, String group, Map<String, String> configs, boolean validateOnly) {
        return submit(
                caller,
                Operation.OPERATION_ALTER_CONFIGS,
                group,
                () -> command(group, Mode.REPLACE, configs, List.of()),
                validateOnly);
    }

    /** Stores {@link GroupConfig#nativeWith} the chosen configs, unless the group has configs. Needs ALTER_CONFIGS on the group. */
    public CompletableFuture<GroupConfig> create(
            Caller caller, String group, Map<String, String> chosen, boolean validateOnly) {
        return submit(
                caller,
                Operation.OPERATION_ALTER_CONFIGS,
                group,
                () -> command(
                        group, Mode.IF_ABSENT, GroupConfig.nativeWith(chosen).values(), List.of()),
                validateOnly);
    }

    /** Stores the native defaults, unless the group has configs. Needs READ on the group. Do not call it for a queue that Kafka's clients have used. */
    public CompletableFuture<GroupConfig> storeNativeDefaults(Caller caller, String group) {
        return submit(
                caller,
                Operation.OPERATION_READ,
                group,
                () -> command(group, Mode.IF_ABSENT, GroupConfig.NATIVE_DEFAULTS.values(), List.of()),
                false);
    }

    /** Removes all configs, and succeeds if there are none. Needs DELETE on the group. */
    public CompletableFuture<GroupConfig> delete(Caller caller, String group) {
        return submit(caller, Operation.OPERATION_DELETE, group, () -> AlterGroupConfigs.deleteAll(group), false);
    }

    private CompletableFuture<GroupConfig> submit(
            Caller caller, Operation needed, String group, Supplier<AlterGroupConfigs> change, boolean validateOnly) {
        var denial = caller.denial(needed, Resource.RESOURCE_GROUP, group);
        if (denial != null) {
            return CompletableFuture.failedFuture(new BrokerException(denial));
        }
        return context.onCallThread(caller, (Supplier<AlterGroupConfigs> c) -> apply(caller, c.get(), validateOnly))
                .submit(change);
    }

    private CompletableFuture<GroupConfig> apply(Caller caller, AlterGroupConfigs change, boolean validateOnly) {
        MetadataImage image = context.image().get();
        String group = change.group();
        levelRefusal(image, change)
                .or(() -> GroupConfigCommands.refusal(image, change))
                .ifPresent(refusal -> {
                    throw new BrokerException(AdminErrors.of(refusal));
                });
        if (change.mode() == Mode.IF_ABSENT && image.hasGroupConfig(group)) {
            return CompletableFuture.completedFuture(image.groupConfig(group));
        }
        change.changes()
                .getOrDefault(GroupConfigCatalog.DEAD_LETTER_TOPIC, Optional.empty())
                .filter(topic -> !topic.isEmpty())
                .ifPresent(topic -> requireDeadLetterTopic(caller, image, group, topic));
        GroupConfig outcome = GroupConfigCommands.outcome(image, change);
        // The first config makes the name that of a queue.
        boolean isNew = !image.hasGroupConfig(group) && !outcome.values().isEmpty();
        CompletableFuture<Void> checked =
                isNew ? requireNoConsumerGroup.apply(group) : CompletableFuture.completedFuture(null);
        if (validateOnly) {
            return checked.thenApply(free -> outcome);
        }
        return checked.thenCompose(free -> context.controllerFor(caller).alterGroupConfigs(change))
                .thenApply(done -> context.image().get().groupConfig(group));
    }

    /** The state machine would call a config of a later level unknown. */
    private static Optional<MetadataError> levelRefusal(MetadataImage image, AlterGroupConfigs change) {
        return change.changes().keySet().stream()
                        .anyMatch(name -> GroupConfigCatalog.all().containsKey(name)
                                && !GroupConfigCatalog.namesAt(image.featureLevel())
                                        .contains(name))
                ? FeatureLevels.below(image, FeatureRange.SAFE_DEFAULTS)
                : Optional.empty();
    }

    /** Q22: leaders write dead letters with the cluster's permissions, so the caller's are checked here. */
    private static void requireDeadLetterTopic(Caller caller, MetadataImage image, String group, String name) {
        caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, name);
        String enable = TopicConfigCatalog.DEAD_LETTERS_ENABLE + "=true";
        TopicImage topic = image.topic(name)
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG,
                        "the dead-letter topic %s of queue %s does not exist".formatted(name, group),
                        "create it with: varve topic create %s -c %s".formatted(name, enable)));
        if (!topic.acceptsDeadLetters()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "topic %s cannot be the dead-letter topic of queue %s, because it does not have the config %s"
                            .formatted(name, group, enable),
                    "set it with: varve topic alter %s --set %s".formatted(name, enable));
        }
    }

    private static AlterGroupConfigs command(
            String group, Mode mode, Map<String, String> set, Collection<String> unset) {
        int names = set.size() + unset.size();
        if (names > MAX_NAMES) {
            throw AdminErrors.invalid("the change names %d group configs, but only %d exist"
                    .formatted(names, GroupConfigCatalog.all().size()));
        }
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        set.forEach((name, value) ->
                changes.put(bounded(name), Optional.of(GroupConfigCatalog.plain(name, bounded(value)))));
        for (String name : unset) {
            if (set.containsKey(name)) {
                throw AdminErrors.invalid("group config " + name + " cannot be both set and unset");
            }
            changes.put(bounded(name), Optional.empty());
        }
        return new AlterGroupConfigs(group, mode, changes);
    }

    static String bounded(String text) {
        if (text.length() > MAX_TEXT_LENGTH) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "a name or value of a group config has %d characters, but the limit is %d"
                            .formatted(text.length(), MAX_TEXT_LENGTH));
        }
        return text;
    }
}
