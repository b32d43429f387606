// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.ErrorReason;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which commands the cluster's feature level allows. A voter stops at a command that it does not know, so such a command must never enter the
 * log. The submitter checks here first, and the state machine checks again.
 */
public final class FeatureLevels {

    /** The level of a command that every release knows. */
    static final int ANY = 0;

    private static final String UPGRADE = "when every node runs the new release, run varve cluster upgrade";

    private FeatureLevels() {}

    /** Returns why this command must not be in the log yet; empty if it may. */
    public static Optional<MetadataError> refusal(MetadataImage image, CommandBody body) {
        if (body instanceof RaiseFeatureLevel raise) {
            return refusal(image, raise.level());
        }
        return below(image, CommandTable.of(body).levelOf(body));
    }

    /** Returns why a node must not send this command yet. It lets a raise of the level pass, because its image may lack the newest registrations. */
    public static Optional<MetadataError> senderRefusal(MetadataImage image, CommandBody body) {
        return below(image, CommandTable.of(body).levelOf(body))
                .or(() -> body instanceof MirrorCommand.SetLink set ? configRefusal(image, set) : Optional.empty());
    }

    static int neededBy(SetSlowness c) {
        return c.slowness().filter(Slowness::isStall).isPresent() ? FeatureRange.STALLS : FeatureRange.SLOW_NODES;
    }

    static int neededBy(AlterEntityConfigs c) {
        if (c.type() == EntityType.GROUP) {
            return FeatureRange.STREAMS_GROUPS;
        }
        return EntityConfigCommands.enablesTiering(c) ? FeatureRange.CLUSTER_COPIES : FeatureRange.ENTITY_CONFIGS;
    }

    static int neededBy(ElectLeaders c) {
        return c.stays() ? FeatureRange.MOVES : ANY;
    }

    static int neededBy(AlterReassignments c) {
        if (c.partitions().stream().anyMatch(one -> one.kind() == MoveKind.THROTTLE)) {
            return FeatureRange.LIVE_THROTTLES;
        }
        return MoveCommands.needsPins(c) ? FeatureRange.HEALING : FeatureRange.MOVES;
    }

    static int neededBy(AddMqttRoute c) {
        return c.route().publisherOrder() ? FeatureRange.MEMORY_BOUNDS : FeatureRange.MQTT;
    }

    static int neededBy(ChangeRules c) {
        if (names(c, AclEntry::isForSubject)) {
            return FeatureRange.SCHEMAS;
        }
        return names(c, AclEntry::isForMqtt) ? FeatureRange.MQTT : FeatureRange.ACCESS;
    }

    static CommandResult raise(Draft draft, RaiseFeatureLevel c) {
        draft.emit(new FeatureRecord(c.level()));
        return new CommandResult.Done();
    }

    private static boolean names(ChangeRules acls, Predicate<AclEntry> kind) {
        return Stream.concat(acls.added().stream(), acls.removed().stream()).anyMatch(kind);
    }

    /**
     * Returns why a topic cannot have this name or these configs until the feature level is raised; empty if the level is no obstacle. The machine
     * refuses them too, but with the previous release's message, which does not mention the upgrade.
     */
    public static Optional<MetadataError> refusal(MetadataImage image, String topic, Map<String, String> configs) {
        return TopicConfigCatalog.levels().stream()
                .flatMap(needed -> topicRefusal(image.featureLevel(), needed, topic, configs).stream())
                .findFirst();
    }

    /** Checks the configs that a link gives its mirror topics. Only the submitter calls this, so the machine's answer is unchanged. */
    private static Optional<MetadataError> configRefusal(MetadataImage image, MirrorCommand.SetLink set) {
        return TopicConfigCatalog.levels().stream()
                .flatMap(needed ->
                        configRefusal(
                                image.featureLevel(),
                                needed,
                                "mirror link " + set.link(),
                                set.spec().configs())
                                .stream())
                .findFirst();
    }

    private static String needs(int level, int needed) {
        return " needs feature level " + needed + ", and the cluster is at level " + level;
    }

    private static Optional<MetadataError> topicRefusal(
            int level, int needed, String topic, Map<String, String> configs) {
        if (TopicNames.problemAt(level, topic).isPresent()
                && TopicNames.problemAt(needed, topic).isEmpty()) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "topic " + topic + ": a name that begins with \"__\"" + needs(level, needed),
                    UPGRADE));
        }
        return configRefusal(level, needed, "topic " + topic, configs);
    }

    private static Optional<MetadataError> configRefusal(
            int level, int needed, String subject, Map<String, String> configs) {
        return configs.entrySet().stream()
                .filter(config -> TopicConfigCatalog.problem(level, config.getKey(), config.getValue())
                                .isPresent()
                        && TopicConfigCatalog.problem(needed, config.getKey(), config.getValue())
                                .isEmpty())
                .findFirst()
                .map(config -> MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_CONFIG,
                        subject + ": " + config.getKey() + " = \"" + config.getValue() + "\"" + needs(level, needed),
                        UPGRADE));
    }

    /** Returns why the cluster cannot use what needs this level yet; empty if it can. */
    public static Optional<MetadataError> below(MetadataImage image, int needed) {
        return image.featureLevel() < needed
                ? refuse(
                        "the cluster is at feature level " + image.featureLevel() + ", but this operation needs level "
                                + needed,
                        UPGRADE)
                : Optional.empty();
    }

    static Optional<MetadataError> notHigher(MetadataImage image, int level) {
        if (level > image.featureLevel()) {
            return Optional.empty();
        }
        return refuse(
                "the cluster is already at feature level " + image.featureLevel() + " and cannot change to level "
                        + level,
                "choose a higher level; a feature level cannot be lowered");
    }

    private static Optional<MetadataError> refusal(MetadataImage image, int level) {
        if (level <= image.featureLevel()) {
            return notHigher(image, level);
        }
        if (image.brokers().isEmpty()) {
            return refuse(
                    "no node has registered, so the supported feature levels are unknown", "start the nodes first");
        }
        for (var broker : image.brokers().values()) {
            if (broker.features().max() < level) {
                return refuse(
                        "node " + broker.id() + " supports feature levels up to "
                                + broker.features().max() + ", not " + level,
                        "upgrade it first, or remove it: varve broker remove " + broker.id());
            }
        }
        return Optional.empty();
    }

    /** Returns the highest level that all registered nodes support, or 0 while a voter has not registered and its levels are unknown. */
    public static int common(MetadataImage image, Collection<Integer> voters) {
        return voters.isEmpty() || !image.brokers().keySet().containsAll(voters)
                ? 0
                : image.brokers().values().stream()
                        .map(BrokerImage::features)
                        .mapToInt(FeatureRange::max)
                        .min()
                        .orElse(0);
    }

    static Optional<MetadataError> refuse(String message, String hint) {
        return Optional.of(MetadataError.of(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION, message, hint));
    }
}
