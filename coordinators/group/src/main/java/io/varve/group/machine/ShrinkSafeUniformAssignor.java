// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.group.api.assignor.GroupAssignment;
import org.apache.kafka.coordinator.group.api.assignor.GroupSpec;
import org.apache.kafka.coordinator.group.api.assignor.MemberAssignment;
import org.apache.kafka.coordinator.group.api.assignor.MemberSubscription;
import org.apache.kafka.coordinator.group.api.assignor.SubscribedTopicDescriber;
import org.apache.kafka.coordinator.group.api.assignor.SubscriptionType;
import org.apache.kafka.coordinator.group.assignor.UniformAssignor;
import org.apache.kafka.coordinator.group.modern.MemberAssignmentImpl;

/**
 * Kafka's uniform assignor, with the partitions that no longer exist removed from the members' previous assignments.
 *
 * <p>Kafka's assignor assumes that a topic never loses partitions, and otherwise fails on every heartbeat. A topic does lose partitions when the
 * metadata quorum is recovered from a voter that had missed their creation. The class is public because Kafka instantiates it by name. Stateless.
 */
public final class ShrinkSafeUniformAssignor extends UniformAssignor {
    @Override
    public GroupAssignment assign(GroupSpec group, SubscribedTopicDescriber topics) {
        return super.assign(new ExistingPartitions(group, topics), topics);
    }

    private record ExistingPartitions(GroupSpec group, SubscribedTopicDescriber topics) implements GroupSpec {
        @Override
        public MemberAssignment memberAssignment(String memberId) {
            MemberAssignment previous = group.memberAssignment(memberId);
            if (previous.partitions().entrySet().stream()
                    .noneMatch(topic -> hasShrunk(topic.getKey(), topic.getValue()))) {
                return previous;
            }
            Map<Uuid, Set<Integer>> existing = new HashMap<>();
            previous.partitions().forEach((topic, partitions) -> {
                Set<Integer> kept = new HashSet<>(partitions);
                kept.removeIf(partition -> partition >= topics.numPartitions(topic));
                if (!kept.isEmpty()) {
                    existing.put(topic, kept);
                }
            });
            // Kafka's assignor accepts only this class of immutable map.
            return new MemberAssignmentImpl(Collections.unmodifiableMap(existing));
        }

        /** A deleted topic has -1 partitions, and Kafka's assignor handles it. */
        private boolean hasShrunk(Uuid topic, Set<Integer> assigned) {
            int count = topics.numPartitions(topic);
            return count >= 0 && assigned.stream().anyMatch(partition -> partition >= count);
        }

        @Override
        public Collection<String> memberIds() {
            return group.memberIds();
        }

        @Override
        public SubscriptionType subscriptionType() {
            return group.subscriptionType();
        }

        @Override
        public boolean isPartitionAssigned(Uuid topicId, int partitionId) {
            return group.isPartitionAssigned(topicId, partitionId);
        }

        @Override
        public boolean isPartitionAssignable(Uuid topicId, int partitionId) {
            return group.isPartitionAssignable(topicId, partitionId);
        }

        @Override
        public MemberSubscription memberSubscription(String memberId) {
            return group.memberSubscription(memberId);
        }
    }
}
