// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.TopicsView;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.GroupState;
import io.varve.proto.v1.PartitionName;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.protocol.types.SchemaException;

/** What groups look like, in our spelling. */
final class GroupDescriptions {
    static final String STREAMS = "streams";

    private static final Comparator<GroupMember> ORDER = Comparator.comparing(GroupMember::getInstanceId)
            .thenComparing(GroupMember::getClientId)
            .thenComparing(GroupMember::getMemberId);
    private static final Comparator<PartitionName> BY_NAME =
            Comparator.comparing(PartitionName::getTopic).thenComparing(PartitionName::getPartition);

    private GroupDescriptions() {}

    static GroupListing listing(ListGroupsResponseData.ListedGroup group) {
        return GroupListing.newBuilder()
                .setGroup(group.groupId())
                .setState(state(group.groupState()))
                .setType(group.groupType().toLowerCase(Locale.ROOT))
                .build();
    }

    /** Those of the classic protocol are told in the words of the newer one. */
    static GroupState state(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "empty" -> GroupState.GROUP_STATE_EMPTY;
            case "assigning", "preparingrebalance", "notready" -> GroupState.GROUP_STATE_ASSIGNING;
            case "reconciling", "completingrebalance" -> GroupState.GROUP_STATE_RECONCILING;
            case "stable" -> GroupState.GROUP_STATE_STABLE;
            case "dead" -> GroupState.GROUP_STATE_DEAD;
            default -> GroupState.GROUP_STATE_UNSPECIFIED;
        };
    }

    static GroupDescription.Builder description(ConsumerGroupDescribeResponseData.DescribedGroup group) {
        return GroupDescription.newBuilder()
                .setGroup(group.groupId())
                .setState(state(group.groupState()))
                .setType("consumer")
                .setEpoch(group.groupEpoch())
                .setAssignor(group.assignorName())
                .addAllMembers(group.members().stream()
                        .map(GroupDescriptions::member)
                        .sorted(ORDER)
                        .toList());
    }

    private static GroupMember member(ConsumerGroupDescribeResponseData.Member member) {
        return GroupMember.newBuilder()
                .setMemberId(member.memberId())
                .setInstanceId(member.instanceId() == null ? "" : member.instanceId())
                .setClientId(member.clientId())
                .setHost(host(member.clientHost()))
                .setEpoch(member.memberEpoch())
                .addAllSubscribedTopics(
                        member.subscribedTopicNames().stream().sorted().toList())
                .setTopicPattern(ReadablePatterns.asked(member.subscribedTopicRegex()))
                .addAllAssigned(partitions(member.assignment()))
                .addAllTarget(partitions(member.targetAssignment()))
                .build();
    }

    private static List<PartitionName> partitions(ConsumerGroupDescribeResponseData.Assignment assignment) {
        List<PartitionName> partitions = new ArrayList<>();
        assignment
                .topicPartitions()
                .forEach(topic ->
                        topic.partitions().forEach(p -> partitions.add(OffsetMessages.name(topic.topicName(), p))));
        partitions.sort(BY_NAME);
        return partitions;
    }

    static GroupDescription.Builder description(
            StreamsGroupDescribeResponseData.DescribedGroup group, TopicsView known) {
        Map<String, List<String>> sources = new HashMap<>();
        for (var part : Objects.requireNonNullElse(group.topology().subtopologies(), List.<Subtopology>of())) {
            List<String> topics = new ArrayList<>(part.sourceTopics());
            part.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
            sources.put(part.subtopologyId(), topics);
        }
        List<String> subscribed = sources.values().stream()
                .flatMap(List::stream)
                .distinct()
                .sorted()
                .toList();
        return GroupDescription.newBuilder()
                .setGroup(group.groupId())
                .setState(state(group.groupState()))
                .setType(STREAMS)
                .setEpoch(group.groupEpoch())
                .setAssignor(group.members().isEmpty() ? "" : group.assignorName())
                .addAllMembers(group.members().stream()
                        .map(member -> GroupMember.newBuilder()
                                .setMemberId(member.memberId())
                                .setInstanceId(Objects.requireNonNullElse(member.instanceId(), ""))
                                .setClientId(member.clientId())
                                .setHost(host(member.clientHost()))
                                .setEpoch(member.memberEpoch())
                                .addAllSubscribedTopics(subscribed)
                                .addAllAssigned(partitions(member.assignment().activeTasks(), sources, known))
                                .addAllTarget(
                                        partitions(member.targetAssignment().activeTasks(), sources, known))
                                .build())
                        .sorted(ORDER)
                        .toList());
    }

    /** A task reads the partition of its number in each source topic of its subtopology that has one. */
    private static List<PartitionName> partitions(
            List<TaskIds> tasks, Map<String, List<String>> sources, TopicsView known) {
        return tasks.stream()
                .flatMap(some -> sources.getOrDefault(some.subtopologyId(), List.of()).stream()
                        .flatMap(name -> Stream.ofNullable(known.topic(name)))
                        .flatMap(topic -> some.partitions().stream()
                                .filter(p -> p < topic.partitions())
                                .map(p -> OffsetMessages.name(topic.name(), p))))
                .sorted(BY_NAME)
                .toList();
    }

    static GroupDescription.Builder description(DescribeGroupsResponseData.DescribedGroup group) {
        return GroupDescription.newBuilder()
                .setGroup(group.groupId())
                .setState(state(group.groupState()))
                .setType("classic")
                .setAssignor(group.protocolData())
                .addAllMembers(group.members().stream()
                        .map(member -> member(member, group.protocolType()))
                        .sorted(ORDER)
                        .toList());
    }

    /** The subscription and the assignment are bytes that clients wrote. Only consumers' are known, and only while their group is stable. */
    private static GroupMember member(DescribeGroupsResponseData.DescribedGroupMember member, String protocolType) {
        GroupMember.Builder described = GroupMember.newBuilder()
                .setMemberId(member.memberId())
                .setInstanceId(member.groupInstanceId() == null ? "" : member.groupInstanceId())
                .setClientId(member.clientId())
                .setHost(host(member.clientHost()));
        if (!protocolType.equals(ConsumerProtocol.PROTOCOL_TYPE) || member.memberMetadata().length == 0) {
            return described.build();
        }
        try {
            List<String> topics = ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(member.memberMetadata()))
                    .topics();
            List<PartitionName> assigned = member.memberAssignment().length == 0
                    ? List.of()
                    : ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(member.memberAssignment()))
                            .partitions()
                            .stream()
                            .map(one -> OffsetMessages.name(one.topic(), one.partition()))
                            .sorted(BY_NAME)
                            .toList();
            return described
                    .addAllSubscribedTopics(topics.stream().sorted().toList())
                    .addAllAssigned(assigned)
                    .addAllTarget(assigned)
                    .build();
        } catch (SchemaException _) {
            return described.build();
        }
    }

    /** Java's text of an address begins with the name, if it was looked up, and a slash. */
    static String host(String address) {
        return address.substring(address.indexOf('/') + 1);
    }
}
