// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.group.GroupClient;
import io.varve.group.GroupConfigs;
import io.varve.group.GroupConflicts;
import io.varve.group.GroupUse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashSet;

/**
 * The share groups of one shard: the members of queues that use Kafka's protocol, and their assignments. The delivery state of a queue is
 * stored elsewhere. An operation that returns one of Kafka's responses reports a refusal in it. <i>Not thread-safe.</i>
 */
public final class ShareGroups {
    private static final long RETRY_MILLIS = 500;

    /** A member whose partitions are being initialized gets them with its next heartbeat, so it should send that soon. */
    private static final int FIRST_HEARTBEAT_MILLIS = 100;

    private final KafkaGroups groups;
    private final Timers timers;
    private final Supplier<GroupConfigs> configs;
    private final TimelineHashSet<String> ids;
    /** Every topic that some share group may have initialized. */
    private final Set<Uuid> topics = new HashSet<>();

    ShareGroups(KafkaGroups groups, SnapshotRegistry snapshots, Timers timers, Supplier<GroupConfigs> configs) {
        this.groups = groups;
        this.timers = timers;
        this.configs = configs;
        this.ids = new TimelineHashSet<>(snapshots, 0);
    }

    void replay(CoordinatorRecord record) {
        if (record.key() instanceof ShareGroupMetadataKey key) {
            if (record.value() == null) {
                ids.remove(key.groupId());
            } else {
                ids.add(key.groupId());
            }
        } else if (record.key() instanceof ShareGroupStatePartitionMetadataKey key
                && record.value() != null
                && record.value().message() instanceof ShareGroupStatePartitionMetadataValue value) {
            ids.add(key.groupId()); // A group that a reset has created has no other record.
            value.initializingTopics().forEach(topic -> topics.add(topic.topicId()));
            value.initializedTopics().forEach(topic -> topics.add(topic.topicId()));
        }
    }

    // ---- names

    /** Returns what the id is used for, as of a snapshot. */
    public GroupUse use(String group, long offset) {
        if (ids.contains(group, offset)) {
            return new GroupUse(
                    GroupUse.Type.SHARE, describe(group, offset).members().size());
        }
        var consumer =
                groups.shard().consumerGroupDescribe(List.of(group), offset).get(0);
        if (consumer.errorCode() == Errors.NONE.code()) {
            return new GroupUse(GroupUse.Type.CONSUMER, consumer.members().size());
        }
        var application = groups.streams().describe(group, offset);
        if (application.errorCode() == Errors.NONE.code()) {
            return new GroupUse(GroupUse.Type.CONSUMER, application.members().size());
        }
        var caller = new KafkaCaller(GroupClient.NODE, ApiKeys.DESCRIBE_GROUPS);
        var classic =
                groups.shard().describeGroups(caller, List.of(group), offset).get(0);
        return classic.errorCode() == Errors.NONE.code()
                ? new GroupUse(GroupUse.Type.CONSUMER, classic.members().size())
                : GroupUse.NONE;
    }

    /** A queue has a share group, or configs. A consumer group that exists keeps its name, whatever configs there are. */
    boolean isQueue(String group) {
        return ids.contains(group) || (configs.get().isQueue(group) && !isConsumerGroup(group));
    }

    private boolean isConsumerGroup(String group) {
        return !ids.contains(group) && use(group, SnapshotRegistry.LATEST_EPOCH).type() == GroupUse.Type.CONSUMER;
    }

    /** Every operation that could create a consumer group calls this first. */
    void requireNoQueue(String group) {
        if (isQueue(group)) {
            throw new WrongGroupTypeException(GroupConflicts.isQueue(group));
        }
    }

    private void requireNoConsumerGroup(String group) {
        if (isConsumerGroup(group)) {
            throw new WrongGroupTypeException(GroupConflicts.isConsumerGroup(group));
        }
    }

    // ---- members

    public Step<ShareGroupHeartbeatResponseData> heartbeat(KafkaCaller caller, ShareGroupHeartbeatRequestData request) {
        MemberMessages.checkGroup(request.groupId());
        try {
            requireNoConsumerGroup(request.groupId());
            groups.admission()
                    .requireMember(
                            request.groupId(),
                            request.memberId(),
                            null,
                            request.memberEpoch(),
                            request.subscribedTopicNames());
            var result = groups.shard().shareGroupHeartbeat(caller, request);
            ShareGroupHeartbeatResponseData response = result.response().getKey();
            result.response().getValue().ifPresent(wanted -> {
                initializeNext(wanted);
                response.setHeartbeatIntervalMs(Math.min(response.heartbeatIntervalMs(), FIRST_HEARTBEAT_MILLIS));
            });
            return groups.step(result, response);
        } catch (ApiException e) {
            return Step.of(
                    List.of(),
                    new ShareGroupHeartbeatResponseData()
                            .setErrorCode(Errors.forException(e).code())
                            .setErrorMessage(e.getMessage()));
        }
    }

    /**
     * Kafka's machine assigns only partitions whose state it believes to exist. A leader creates that state when it needs it (Q2), so
     * they are reported as initialized at once. A timer does that, because the records of the current step must be replayed first; it is
     * cancelled if they are rejected. After a failover in between, a later heartbeat asks again.
     */
    private void initializeNext(InitializeShareGroupStateParameters wanted) {
        String group = wanted.groupTopicPartitionData().groupId();
        Map<Uuid, Set<Integer>> partitions = new TreeMap<>();
        for (var topic : wanted.groupTopicPartitionData().topicsData()) {
            Set<Integer> numbers = partitions.computeIfAbsent(topic.topicId(), id -> new TreeSet<>());
            topic.partitions().forEach(partition -> numbers.add(partition.partition()));
        }
        timers.set("share-initialize " + partitions + " " + group, 0, RETRY_MILLIS, () -> {
            partitions.keySet().removeIf(this::isDeleted);
            return ids.contains(group) && !partitions.isEmpty()
                    ? groups.step(groups.shard().initializeShareGroupState(group, partitions), Done.DONE)
                    : Step.of(List.of(), Done.DONE);
        });
    }

    /** As of a snapshot. */
    public ShareGroupDescribeResponseData.DescribedGroup describe(String group, long offset) {
        return groups.shard().shareGroupDescribe(List.of(group), offset).get(0);
    }

    // ---- administration

    /**
     * The shard's part of AlterShareGroupOffsets, which precedes the reset of the queue's state (Q21). It creates the share group if it is
     * missing, refuses one with members, and reports unknown partitions.
     */
    public Step<AlterShareGroupOffsetsResponseData> prepareReset(AlterShareGroupOffsetsRequestData request) {
        MemberMessages.checkGroup(request.groupId());
        try {
            requireNoConsumerGroup(request.groupId());
            groups.admission().requireGroup(request.groupId());
            var result = groups.shard().alterShareGroupOffsets(request.groupId(), request);
            initializeNext(result.response().getValue());
            return groups.step(result, result.response().getKey());
        } catch (ApiException e) {
            return Step.of(
                    List.of(),
                    new AlterShareGroupOffsetsResponseData()
                            .setErrorCode(Errors.forException(e).code())
                            .setErrorMessage(e.getMessage()));
        }
    }

    /** Deletes the share group, if there is one. It must be empty (Q21). */
    public Step<Done> delete(String group) {
        if (!ids.contains(group)) {
            return Step.of(List.of(), Done.DONE);
        }
        int members = use(group, SnapshotRegistry.LATEST_EPOCH).members();
        if (members > 0) {
            throw new CoordinatorException(GroupConflicts.hasMembers(group, members));
        }
        return groups.deleteAny(GroupClient.NODE, group);
    }

    // ---- topics

    /** A group that kept a deleted topic would wait forever for its assignment once a topic of that name is created again (Q20). */
    void scheduleTopicCleanup() {
        if (topics.stream().anyMatch(this::isDeleted)) {
            timers.set("share-topic-cleanup", 0, RETRY_MILLIS, this::forgetDeletedTopics);
        }
    }

    private Step<Done> forgetDeletedTopics() {
        Set<Uuid> deleted = new HashSet<>(topics);
        deleted.removeIf(id -> !isDeleted(id));
        Step<Done> step = groups.step(groups.shard().maybeCleanupShareGroupState(deleted), Done.DONE);
        // Each record concerns one group, so they need not fit into one batch.
        return new Step<>(step.entries(), Done.DONE, true, false, committed -> {
            if (committed) {
                topics.removeIf(id -> deleted.contains(id) && isDeleted(id));
            }
        });
    }

    private boolean isDeleted(Uuid topic) {
        return groups.topics().topic(KafkaTopics.id(topic)) == null;
    }
}
