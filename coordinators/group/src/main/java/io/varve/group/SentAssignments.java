// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.TopicPartitions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * The partitions that a member was told to read, and in which answer of its session. A heartbeat says what the member owns as far as it has heard: what was given to it
 * since is not given up by it, only on its way. *Confined to its session.*
 */
final class SentAssignments {
    private record Given(ByteString topicId, int partition) {}

    private final Map<Given, Long> answers = new LinkedHashMap<>();
    private long number;

    /** The answer as the client gets it. */
    HeartbeatResponse numbered(HeartbeatResponse response) {
        number++;
        for (TopicPartitions topic : response.getAssignment().getTopicsList()) {
            for (int partition : topic.getPartitionsList()) {
                answers.putIfAbsent(new Given(topic.getTopicId(), partition), number);
            }
        }
        return response.toBuilder().setNumber(number).build();
    }

    /** What the member has or is about to have, by a heartbeat of its own that says what it owns. */
    GroupPartitions owned(HeartbeatRequest request) {
        Map<ByteString, TreeSet<Integer>> owned = new LinkedHashMap<>();
        for (TopicPartitions topic : request.getOwned().getTopicsList()) {
            owned.computeIfAbsent(topic.getTopicId(), id -> new TreeSet<>()).addAll(topic.getPartitionsList());
        }
        answers.entrySet().removeIf(given -> {
            TreeSet<Integer> partitions = owned.computeIfAbsent(given.getKey().topicId(), id -> new TreeSet<>());
            if (given.getValue() > request.getHeard()) {
                partitions.add(given.getKey().partition());
            }
            return !partitions.contains(given.getKey().partition());
        });
        GroupPartitions.Builder all = GroupPartitions.newBuilder();
        owned.forEach((topicId, partitions) -> {
            if (!partitions.isEmpty()) {
                all.addTopics(TopicPartitions.newBuilder().setTopicId(topicId).addAllPartitions(partitions));
            }
        });
        return all.build();
    }
}
