// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.SchemaConfigs;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * All topics, by id and by name. <i>Immutable.</i>
 *
 * <p>Invariant: {@code names} holds exactly one entry for each topic of {@code byId}.
 *
 * @param schemaTopicId the id of the {@link SchemaTopic}, which is derived from the configs and not stored
 */
public record TopicsImage(
        PSortedMap<UUID, TopicImage> byId,
        PSortedMap<String, UUID> names,
        @Nullable UUID schemaTopicId) {

    public static final TopicsImage EMPTY = new TopicsImage(TreePMap.empty(), TreePMap.empty(), null);

    public Optional<TopicImage> find(UUID id) {
        return Optional.ofNullable(byId.get(id));
    }

    public Optional<TopicImage> find(String name) {
        return Optional.ofNullable(names.get(name)).map(byId::get);
    }

    public Optional<PartitionImage> find(UUID topicId, int partition) {
        return find(topicId).flatMap(t -> t.partition(partition));
    }

    public Optional<PartitionImage> find(ReplicaId replica) {
        return find(replica.topicId(), replica.partition());
    }

    /** Returns the topics in the order of their ids. */
    public Collection<TopicImage> all() {
        return byId.values();
    }

    TopicsImage plus(TopicImage topic) {
        var nextNames = byId.containsKey(topic.id()) && names.containsKey(topic.name())
                ? names // A topic's name never changes.
                : names.plus(topic.name(), topic.id());
        UUID schemas = SchemaConfigs.isRegistry(topic.configs()) ? topic.id() : schemaTopicUnless(topic.id());
        return new TopicsImage(byId.plus(topic.id(), topic), nextNames, schemas);
    }

    TopicsImage minus(UUID id) {
        var topic = byId.get(id);
        return topic == null ? this : new TopicsImage(byId.minus(id), names.minus(topic.name()), schemaTopicUnless(id));
    }

    private @Nullable UUID schemaTopicUnless(UUID id) {
        return id.equals(schemaTopicId) ? null : schemaTopicId;
    }
}
