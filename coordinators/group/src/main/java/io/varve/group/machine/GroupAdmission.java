// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a shard has memory for a new group, member or offset. Kafka's machine creates a group as soon as it sees its id, so these checks
 * precede the operation. An existing group may still grow a little when new groups are refused, so that its application can restart. <i>Confined to
 * the coordinator's loop.</i>
 */
record GroupAdmission(KafkaState state, GroupHeap heap, CoordinatorMemory memory) {
    private static final String REMEDY = "delete unused groups with varve group delete";

    /** Kafka's clients get GROUP_MAX_SIZE_REACHED, which they know as a response to joining, and native ones get the error. */
    static final class NoMemoryException extends GroupMaxSizeReachedException {
        private static final long serialVersionUID = 1;

        private final transient Error error;

        NoMemoryException(Error error) {
            super(error.getMessage());
            this.error = error;
        }

        Error error() {
            return error;
        }
    }

    private boolean admit(String group, long bytes) {
        return state.groups().containsKey(group)
                ? memory.admitOverdrawing(bytes)
                : memory.admit(GroupHeap.GROUP_BYTES + group.length() + bytes);
    }

    // ---- groups and members

    /** Refuses to create the group if there is no memory for it. */
    void requireGroup(String group) {
        if (!state.groups().containsKey(group)) {
            require(group, 0);
        }
    }

    /** Checks a heartbeat of a consumer group or a share group. Only epoch 0 adds a member. */
    void requireMember(
            String group, String member, @Nullable String instance, int epoch, @Nullable List<String> topics) {
        if (epoch == 0) {
            long subscribed = topics == null ? 0 : topics.size();
            requireMember(group, member, instance, subscribed * GroupHeap.SUBSCRIBED_TOPIC_BYTES);
        }
    }

    /** Checks a member that joins, and brings this many further bytes. */
    void requireMember(String group, String member, @Nullable String instance, long bytes) {
        if (!isKnown(group, member, instance)) {
            require(group, GroupHeap.MEMBER_BYTES + bytes);
        }
    }

    /** Checks a JoinGroup request, and returns what its member will take, or 0 if it adds no member. */
    long requireMember(JoinGroupRequestData request) {
        if (isKnown(request.groupId(), request.memberId(), request.groupInstanceId())) {
            return 0;
        }
        long bytes = GroupHeap.classicMemberBytes(request.protocols());
        if (request.memberId().isEmpty()
                || state.groups().containsKey(request.groupId())) { // Otherwise Kafka refuses it.
            require(request.groupId(), bytes);
        }
        return bytes;
    }

    /** Reports that Kafka's machine has taken a JoinGroup request for which {@link #requireMember} returned this. */
    void joined(String group, long bytes) {
        if (bytes > 0) {
            heap.joined(group, bytes);
        }
    }

    private boolean isKnown(String id, String member, @Nullable String instance) {
        Group group = state.groups().get(id);
        if (group == null) {
            return false;
        }
        return group.hasMember(member)
                || (instance != null && group instanceof ClassicGroup classic && classic.hasStaticMember(instance))
                || (instance != null && group instanceof ConsumerGroup consumer && consumer.hasStaticMember(instance))
                || (instance != null && group instanceof StreamsGroup streams && streams.hasStaticMember(instance));
    }

    private void require(String group, long bytes) {
        if (!admit(group, bytes)) {
            throw new NoMemoryException(refusal(group, "another member"));
        }
    }

    private Error refusal(String group, String addition) {
        String what = state.groups().containsKey(group) ? " cannot have " + addition : " cannot be created";
        return memory.refusal("group " + group + what, REMEDY);
    }

    // ---- offsets

    /** Returns what a commit of this offset adds, which is 0 if the group has an offset for the partition. */
    long growth(String group, String topic, int partition, @Nullable String metadata) {
        var partitions = state.offsets().getOrDefault(group, Map.of()).get(topic);
        return partitions != null && partitions.containsKey(partition) ? 0 : GroupHeap.offsetBytes(metadata);
    }

    /** Returns whether a commit with this sum of {@link #growth} may add its offsets. If not, it may still replace existing ones. */
    boolean admitOffsets(String group, long growth) {
        return growth == 0 || admit(group, growth);
    }

    /** Gives the offsets that were refused for lack of memory their message, for which Kafka's responses have no room. */
    CommitOffsetsResponse explain(String group, CommitOffsetsResponse response) {
        CommitOffsetsResponse.Builder explained = null;
        for (int i = 0; i < response.getResultsCount(); i++) {
            if (response.getResults(i).getError().getReason() == ErrorReason.ERROR_REASON_POLICY_VIOLATION) {
                explained = explained == null ? response.toBuilder() : explained;
                explained.getResultsBuilder(i).setError(refusal(group, "offsets for more partitions"));
            }
        }
        return explained == null ? response : explained.build();
    }
}
