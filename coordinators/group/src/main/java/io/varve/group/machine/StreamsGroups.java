// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.Step;
import io.varve.group.GroupClient;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupMember;
import io.varve.proto.v1.RemoveMemberResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.Subtopology;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.TopicInfo;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.apache.kafka.coordinator.group.streams.StreamsTopology;
import org.jspecify.annotations.Nullable;

/** The groups of one shard that use the protocol of Kafka Streams, in which the coordinator assigns tasks. <i>Confined to the coordinator's loop.</i> */
public final class StreamsGroups {
    private static final int UNKNOWN_PARTITIONS = 100;

    private final KafkaGroups groups;
    private final KafkaState state;

    StreamsGroups(KafkaGroups groups, KafkaState state) {
        this.groups = groups;
        this.state = state;
    }

    /** @param creatableTopics the internal topics that the caller should create, by name */
    public record Heartbeat(StreamsGroupHeartbeatResponseData data, Map<String, CreatableTopic> creatableTopics) {}

    /** A refusal is in the response. */
    public Step<Heartbeat> heartbeat(KafkaCaller caller, StreamsGroupHeartbeatRequestData request) {
        MemberMessages.checkGroup(request.groupId());
        try {
            groups.shares().requireNoQueue(request.groupId());
            admit(request);
            var result = groups.shard().streamsGroupHeartbeat(caller, request);
            return groups.step(
                    result,
                    new Heartbeat(result.response().data(), result.response().creatableTopics()));
        } catch (ApiException e) {
            return refused(Errors.forException(e), e);
        } catch (IllegalArgumentException | IllegalStateException | IndexOutOfBoundsException e) {
            if (request.topology() == null) {
                throw e;
            }
            return refused(Errors.STREAMS_INVALID_TOPOLOGY, e); // Kafka's machine trusts a topology's indexes and ids.
        }
    }

    private static Step<Heartbeat> refused(Errors error, RuntimeException cause) {
        var response = new StreamsGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(cause.getMessage());
        return Step.of(List.of(), new Heartbeat(response, Map.of()));
    }

    /** A member's offsets of tasks are kept without a record, so it may report no more of them than there are tasks. */
    private void admit(StreamsGroupHeartbeatRequestData request) {
        StreamsTopology stored = state.groups().get(request.groupId()) instanceof StreamsGroup group
                ? group.topology().orElse(null)
                : null;
        boolean reportsOffsets = request.taskOffsets() != null || request.taskEndOffsets() != null;
        if (request.topology() == null && (stored == null || !reportsOffsets)) {
            return;
        }
        StreamsTopology topology = stored != null ? stored : StreamsTopology.fromHeartbeatRequest(request.topology());
        long tasks = topology.subtopologies().values().stream()
                .mapToLong(this::tasks)
                .sum();
        if (request.topology() != null) {
            long bytes = stored != null
                    ? 0
                    : tasks * GroupHeap.TASK_BYTES
                            + (long) GroupHeap.TOPOLOGY_FACTOR
                                    * request.size(new ObjectSerializationCache(), (short) 0);
            groups.admission().requireMember(request.groupId(), request.memberId(), request.instanceId(), bytes);
        }
        request.setTaskOffsets(known(request.taskOffsets(), topology, tasks));
        request.setTaskEndOffsets(known(request.taskEndOffsets(), topology, tasks));
    }

    /** A repartition topic without a partition count gets that of its sources, so until it exists it is taken to have many. */
    private long tasks(Subtopology part) {
        Stream<String> sources = Stream.concat(
                part.sourceTopics().stream(),
                part.repartitionSourceTopics().stream().map(TopicInfo::name));
        return sources.map(groups.topics()::topic)
                .mapToInt(topic -> topic == null ? UNKNOWN_PARTITIONS : topic.partitions())
                .max()
                .orElse(0);
    }

    private static @Nullable List<TaskOffset> known(
            @Nullable List<TaskOffset> offsets, StreamsTopology topology, long tasks) {
        return offsets == null
                ? null
                : offsets.stream()
                        .filter(offset -> topology.subtopologies().containsKey(offset.subtopologyId()))
                        .limit(tasks)
                        .toList();
    }

    /** As of a snapshot. */
    public DescribedGroup describe(String group, long offset) {
        return groups.shard()
                .streamsGroupDescribe(List.of(group), offset)
                .describedGroups()
                .getFirst();
    }

    /** Lets members leave, which are named by their member id or instance id. */
    Step<List<RemoveMemberResult>> remove(GroupClient caller, GroupDescription.Builder group, List<String> names) {
        List<CoordinatorRecord> records = new ArrayList<>();
        List<RemoveMemberResult> results = new ArrayList<>();
        for (String name : names) {
            var result = RemoveMemberResult.newBuilder().setMember(name);
            group.getMembersList().stream()
                    .filter(member -> member.getMemberId().equals(name)
                            || member.getInstanceId().equals(name))
                    .findFirst()
                    .ifPresentOrElse(
                            member -> records.addAll(leave(caller, group.getGroup(), member)),
                            () -> result.setError(
                                    KafkaErrors.error(group.getGroup(), Errors.UNKNOWN_MEMBER_ID.code())));
            results.add(result.build());
        }
        return groups.step(new CoordinatorResult<>(records), results);
    }

    private List<CoordinatorRecord> leave(GroupClient caller, String group, GroupMember member) {
        var request = new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member.getMemberId())
                .setMemberEpoch(StreamsGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH);
        return groups.shard()
                .streamsGroupHeartbeat(new KafkaCaller(caller, ApiKeys.STREAMS_GROUP_HEARTBEAT), request)
                .records();
    }
}
