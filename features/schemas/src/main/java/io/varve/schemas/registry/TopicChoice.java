// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.broker.state.SchemaFloor;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.SetSchemaTopicRequest;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.log.RegistryLog;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which topic holds the registry and who writes it (R1). Futures complete when this node's metadata has the change. <i>Thread-safe.</i>
 *
 * @param voters the number of nodes that the cluster will have at least
 */
public record TopicChoice(Supplier<MetadataImage> image, Controller controller, int voters, int maxBatchBytes) {
    private static final String DEFAULT_NAME = "_schemas";

    /** The CLUSTER entity and key with the id of a topic to own once it is writable, or {@code none} if the source had no registry (R13). */
    private static final String COPIED = "copied-registry";

    /** Refuses to treat a cluster without a registry topic as an empty registry if its records may carry another registry's ids. */
    void requireNoOtherRegistry() {
        MetadataImage now = image.get();
        if (SchemaTopic.find(now) != null) {
            return; // It was chosen after the request's barrier.
        }
        if (now.topic(DEFAULT_NAME).isPresent()) {
            throw SchemaError.TOPIC_NOT_CHOSEN.exception(
                    "the schema registry does not use the existing topic " + DEFAULT_NAME
                            + ", which may belong to another registry",
                    "serve it read-only with `varve schema follow " + DEFAULT_NAME
                            + "`, or take it over with `varve schema adopt " + DEFAULT_NAME + "`");
        }
        if (!isKnownEmpty(now) || isStandby()) {
            throw SchemaError.TOPIC_NOT_CHOSEN.exception(
                    "the schema registry has no topic, and new ids could collide with those of an earlier, mirrored or restored one",
                    "choose that registry's topic with `varve schema adopt TOPIC`, or start an empty registry with `varve schema adopt "
                            + DEFAULT_NAME + " --create`");
        }
    }

    private static boolean isKnownEmpty(MetadataImage now) {
        return SchemaConfigs.NONE.equals(copied(now))
                || (now.links().isEmpty() && now.topics().all().stream().noneMatch(TopicChoice::suggestsOlderIds));
    }

    boolean isStandby() {
        return image.get().topics().all().stream()
                .anyMatch(topic -> !topic.mode().link().isEmpty());
    }

    int floor() {
        return SchemaFloor.floor(image.get());
    }

    CompletableFuture<Void> raiseFloor(int highestId) {
        return SchemaFloor.raise(controller, image.get(), highestId);
    }

    /** Returns the role and the name of the topic, or {@code none}. It is empty if an operator must choose. */
    Optional<String> choice() {
        MetadataImage now = image.get();
        TopicImage topic = SchemaTopic.find(now);
        if (topic == null) {
            return isKnownEmpty(now) ? Optional.of(SchemaConfigs.NONE) : Optional.empty();
        }
        boolean owns = SchemaTopic.isOwned(topic) || topic.id().toString().equals(copied(now));
        return Optional.of((owns ? SchemaConfigs.OWN : SchemaConfigs.FOLLOW) + " " + topic.name());
    }

    /** Applies another cluster's {@link #choice}, but only to a topic that the link or a restore has copied (C3). */
    CompletableFuture<Void> copy(String choice, String link) {
        MetadataImage now = image.get();
        if (choice.equals(SchemaConfigs.NONE)) {
            if (SchemaTopic.find(now) != null) {
                throw SchemaError.NOT_PERMITTED.exception(
                        "this cluster keeps its registry, although the source has none", "");
            }
            return setCopied(Optional.of(choice));
        }
        String name = choice.substring(choice.indexOf(' ') + 1);
        TopicImage topic = now.topic(name)
                .filter(found -> link.isEmpty()
                        ? TieringConfigs.isHeld(found)
                        : found.mode().isMirrorOf(link))
                .orElseThrow(() -> SchemaError.NOT_PERMITTED.exception(
                        "topic " + ClientText.escaped(name, 300)
                                + " was not copied; choose the registry's topic with `varve schema adopt`",
                        ""));
        return alter(name, Map.of(TopicConfigCatalog.SCHEMA_REGISTRY, SchemaConfigs.FOLLOW))
                .thenCompose(followed -> setCopied(
                        choice.startsWith(SchemaConfigs.OWN)
                                ? Optional.of(topic.id().toString())
                                : Optional.empty()))
                .thenCompose(stored -> adoptCopy());
    }

    /** Owns a copied topic once it is writable (R13). The floor already skips the ids that it may lack. */
    public CompletableFuture<Void> adoptCopy() {
        MetadataImage now = image.get();
        TopicImage topic = SchemaTopic.find(now);
        if (topic == null || !topic.mode().isWritable() || copied(now) == null) {
            return CompletableFuture.completedFuture(null);
        }
        return topic.id().toString().equals(copied(now))
                ? own(topic.name()).thenCompose(owned -> setCopied(Optional.empty()))
                : setCopied(Optional.empty());
    }

    private static @Nullable String copied(MetadataImage now) {
        return now.entityConfigs().of(EntityType.CLUSTER, COPIED).get(COPIED);
    }

    private CompletableFuture<Void> setCopied(Optional<String> value) {
        return controller.alterEntityConfigs(
                new AlterEntityConfigs(EntityType.CLUSTER, COPIED, false, new TreeMap<>(Map.of(COPIED, value))));
    }

    /** Whether the topic was restored, or has been released by the registry. */
    private static boolean suggestsOlderIds(TopicImage topic) {
        return TieringConfigs.isHeld(topic) || topic.configs().containsKey(TopicConfigCatalog.SCHEMA_REGISTRY);
    }

    /** Refuses a change that the topic does not accept. */
    static RegistryLog.Topic requireOwned(RegistryLog.@Nullable Topic topic) {
        if (topic == null) {
            throw SchemaError.UNAVAILABLE.exception("the schema registry has no topic yet", "retry");
        }
        requireWritable(topic.name(), topic.kind());
        if (!topic.isOwned()) {
            throw SchemaError.NOT_PERMITTED.exception(
                    "the schema registry is read-only, because it only follows topic " + topic.name(),
                    "stop any other registry that writes the topic, and run `varve schema adopt " + topic.name() + "`");
        }
        return topic;
    }

    private static void requireWritable(String name, TopicMode.Kind kind) {
        if (kind != TopicMode.Kind.WRITABLE) {
            throw SchemaError.NOT_PERMITTED.exception(
                    "the schema registry cannot write topic " + name + ", which is "
                            + (kind == TopicMode.Kind.MIRROR ? "a mirror" : "read-only"),
                    "use the active cluster's registry, or promote the topic and run `varve schema adopt " + name
                            + "`");
        }
    }

    /** Creates the topic for the first change. */
    CompletableFuture<Void> createDefault() {
        return create(DEFAULT_NAME, ownedConfigs());
    }

    /** Makes the nodes read the topic. An adoption leaves a topic that they own as it is. */
    CompletableFuture<Void> follow(SetSchemaTopicRequest request) {
        Map<String, String> follow = Map.of(TopicConfigCatalog.SCHEMA_REGISTRY, SchemaConfigs.FOLLOW);
        TopicImage topic = image.get().topic(request.getTopic()).orElse(null);
        if (topic == null && request.getCreate()) {
            return create(request.getTopic(), follow);
        }
        if (topic != null && request.getAdopt()) {
            requireWritable(topic.name(), topic.mode().kind());
            if (SchemaTopic.isOwned(topic)) {
                return CompletableFuture.completedFuture(null);
            }
        }
        return alter(request.getTopic(), follow);
    }

    CompletableFuture<Void> own(String name) {
        return alter(name, ownedConfigs());
    }

    private Map<String, String> ownedConfigs() {
        return Map.of(
                TopicConfigCatalog.SCHEMA_REGISTRY,
                SchemaConfigs.OWN,
                TopicConfigCatalog.UNCLEAN_RECOVERY,
                "manual",
                TopicConfigCatalog.MAX_MESSAGE_BYTES,
                Integer.toString(maxBatchBytes));
    }

    private CompletableFuture<Void> create(String name, Map<String, String> role) {

        Map<String, String> configs = new TreeMap<>(role);
        configs.put(TopicConfigCatalog.CLEANUP_POLICY, "compact");
        configs.put(TopicConfigCatalog.SEGMENT_BYTES, Integer.toString(InternalTopicCreator.SEGMENT_BYTES));
        NewTopicSpec spec = NewTopicSpec.of(name, 1, InternalTopicCreator.replicas(image.get(), voters), configs);
        return controller.createTopics(List.of(spec), false).thenAccept(results -> check(results.get(0)));
    }

    private CompletableFuture<Void> alter(String name, Map<String, String> configs) {

        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        configs.forEach((key, value) -> changes.put(key, Optional.of(value)));
        return controller.alterConfigs(name, changes, false).thenAccept(TopicChoice::check);
    }

    /** Several requests may create the topic at once. */
    private static void check(CommandResult.TopicResult result) {
        result.error()
                .filter(error -> error.reason() != ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS)
                .ifPresent(error -> {
                    throw new BrokerException(BrokerException.errorOf(error, Outcome.OUTCOME_NOT_APPLIED));
                });
    }
}
