// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataDelta;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;

/** The topics of the cluster as Kafka's state machine asks for them. *Immutable.* */
record KafkaTopics(TopicsView view) implements CoordinatorMetadataImage {
    static Uuid id(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    static UUID id(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    private static Set<Uuid> ids(Set<UUID> ids) {
        return ids.stream().map(KafkaTopics::id).collect(Collectors.toSet());
    }

    @Override
    public Set<Uuid> topicIds() {
        return ids(view.byId().keySet());
    }

    /** What patterns are matched with: without the cluster's own, which nobody means by `.*`. */
    @Override
    public Set<String> topicNames() {
        return view.byName().values().stream()
                .filter(topic -> !topic.internal())
                .map(TopicsView.Topic::name)
                .collect(Collectors.toSet());
    }

    @Override
    public Optional<TopicMetadata> topicMetadata(String topicName) {
        return Optional.ofNullable(view.topic(topicName)).map(KafkaTopic::new);
    }

    @Override
    public Optional<TopicMetadata> topicMetadata(Uuid topicId) {
        return Optional.ofNullable(view.topic(id(topicId))).map(KafkaTopic::new);
    }

    @Override
    public CoordinatorMetadataDelta emptyDelta() {
        return new Delta(new TopicsChange(view, view, Set.of(), Set.of(), Set.of()));
    }

    @Override
    public long version() {
        return view.version();
    }

    @Override
    public boolean isEmpty() {
        return view.byId().isEmpty();
    }

    private record KafkaTopic(TopicsView.Topic topic) implements TopicMetadata {
        @Override
        public String name() {
            return topic.name();
        }

        @Override
        public Uuid id() {
            return KafkaTopics.id(topic.id());
        }

        @Override
        public int partitionCount() {
            return topic.partitions();
        }

        /** Nodes have no racks yet. The list is sorted in place by who asks. */
        @Override
        public List<String> partitionRacks(int partitionId) {
            return new ArrayList<>(0);
        }
    }

    record Delta(TopicsChange change) implements CoordinatorMetadataDelta {
        @Override
        public Collection<Uuid> createdTopicIds() {
            return ids(change.created());
        }

        @Override
        public Collection<Uuid> changedTopicIds() {
            return ids(change.changed());
        }

        @Override
        public Set<Uuid> deletedTopicIds() {
            return ids(change.deleted());
        }

        @Override
        public CoordinatorMetadataImage image() {
            return new KafkaTopics(change.before());
        }
    }
}
