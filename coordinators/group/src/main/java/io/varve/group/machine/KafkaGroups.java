// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.MarkerEntry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.group.GroupClient;
import io.varve.group.GroupConfigs;
import io.varve.group.GroupConflicts;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.HeartbeatResponse;
import io.varve.proto.v1.PartitionName;
import io.varve.proto.v1.RemoveMemberResult;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Kafka's group state machine for one partition of the internal topic. *Not thread-safe.* */
public final class KafkaGroups implements StateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaGroups.class);
    private static final long RETRY_MILLIS = 500;

    private final String name;
    private final Timers timers;
    private final Consumer<String> onGroupChanged;
    private final SnapshotRegistry snapshots = new SnapshotRegistry(new LogContext());
    private final GroupCoordinatorShard groups;
    private final OffsetProducers producers;
    private final ShareGroups shares;
    private final StreamsGroups streams;
    private final GroupHeap heap;
    private final GroupAdmission admission;
    private final PartialReleases releases;
    private final Evictions evictions;
    private final IdleGroups.Shard idle;
    private final NewPartitions newPartitions;
    private final ReadablePatterns patterns = new ReadablePatterns(snapshots);
    /** Topics in which some group may have a position, by what they were called. */
    private final Map<Uuid, String> read = new HashMap<>();

    private KafkaTopics topics = new KafkaTopics(TopicsView.EMPTY);

    KafkaGroups(
            String name,
            Function<SnapshotRegistry, Function<KafkaTimers, GroupCoordinatorShard>> made,
            Timers timers,
            Consumer<String> onGroupChanged,
            Map<Long, CoordinatorPosition> admitted,
            Supplier<GroupConfigs> configs,
            CoordinatorMemory memory,
            IdleGroups.OnLoop idleGroups) {
        this.shares = new ShareGroups(this, snapshots, timers, configs);
        this.producers = new OffsetProducers(name, admitted);
        this.timers = timers;
        this.onGroupChanged = onGroupChanged;
        this.name = name;
        this.groups = made.apply(snapshots).apply(new KafkaTimers(timers, this::timerStep));
        KafkaState state = new KafkaState(groups);
        this.heap = new GroupHeap(state, snapshots, timers);
        this.admission = new GroupAdmission(state, heap, memory);
        this.streams = new StreamsGroups(this, state);
        this.releases = new PartialReleases(state);
        this.evictions = new Evictions(state, timers);
        this.idle = idleGroups.node().new Shard(idleGroups, this, state, heap, timers);
        this.newPartitions = new NewPartitions(this, state, patterns, timers);
    }

    NewPartitions newPartitions() {
        return newPartitions;
    }

    GroupAdmission admission() {
        return admission;
    }

    @Override
    public long heapBytes() {
        return heap.bytes();
    }

    GroupCoordinatorShard shard() {
        return groups;
    }

    public OffsetProducers producers() {
        return producers;
    }

    public ShareGroups shares() {
        return shares;
    }

    public StreamsGroups streams() {
        return streams;
    }

    TopicsView topics() {
        return topics.view();
    }

    // ---- the state

    @Override
    public void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        load(offset, BatchHeader.NO_PRODUCER_ID, BatchHeader.NO_PRODUCER_EPOCH, key, value);
    }

    @Override
    public void loadTransactional(
            long offset, long producerId, short producerEpoch, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        load(offset, producerId, producerEpoch, key, value);
        producers.forgetBefore(offset + 1);
    }

    @Override
    public void loadMarker(long offset, TransactionMarker marker) {
        replay(offset, marker, OffsetProducers.EARLIEST);
        producers.forgetBefore(offset + 1);
    }

    private void load(
            long offset, long producerId, short producerEpoch, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        if (key == null) {
            throw new IllegalStateException("the record at offset " + offset + " has no key");
        }
        CoordinatorRecord record;
        try {
            record = KafkaEntry.SERDE.deserialize(key.slice(), value == null ? null : value.slice());
        } catch (Deserializer.UnknownRecordTypeException e) {
            LOG.warn(
                    "{}: skipping the record at offset {}, which a newer release wrote: {}",
                    name,
                    offset,
                    e.getMessage());
            return;
        }
        replay(offset, producerId, producerEpoch, record);
    }

    @Override
    public void replay(long offset, Entry entry) {
        if (entry instanceof MarkerEntry end) {
            replay(offset, end.marker(), end.position());
        } else {
            replay(offset, entry.producerId(), entry.producerEpoch(), ((KafkaEntry) entry).record);
            idle.written(((KafkaEntry) entry).record);
            newPartitions.written(((KafkaEntry) entry).record);
        }
    }

    private void replay(long offset, TransactionMarker marker, CoordinatorPosition position) {
        TransactionResult result = marker.commit() ? TransactionResult.COMMIT : TransactionResult.ABORT;
        heap.replayMarker(
                marker.producerId(),
                () -> groups.replayEndTransactionMarker(marker.producerId(), marker.producerEpoch(), result));
        producers.replayMarker(offset, marker, position);
    }

    private void replay(long offset, long producerId, short producerEpoch, CoordinatorRecord record) {
        heap.replay(producerId, record, () -> groups.replay(offset, producerId, producerEpoch, record));
        if (producerId != BatchHeader.NO_PRODUCER_ID) {
            producers.replayRecord(offset, producerId, producerEpoch);
        }
        patterns.replay(record);
        shares.replay(record);
        if (record.value() != null
                && record.value().message() instanceof OffsetCommitValue position
                && record.key() instanceof org.apache.kafka.coordinator.group.generated.OffsetCommitKey key) {
            read.put(position.topicId(), key.topic());
        }
    }

    @Override
    public void begin(TopicsView view) {
        topics = new KafkaTopics(view);
        groups.onLoaded(topics);
        producers.begin();
        idle.begin();
        scheduleOffsetCleanup();
        newPartitions.begin();
    }

    @Override
    public void snapshot(long offset) {
        snapshots.idempotentCreateSnapshot(offset);
    }

    @Override
    public void revertTo(long offset) {
        producers.revertTo(offset);
        snapshots.revertToSnapshot(offset);
        // Made anew: what is read as of the old one would see a group twice.
        snapshots.deleteSnapshot(offset);
        snapshots.idempotentCreateSnapshot(offset);
    }

    @Override
    public void forgetBefore(long offset) {
        snapshots.deleteSnapshotsUpTo(offset);
        producers.forgetBefore(offset);
    }

    @Override
    public void topicsChanged(TopicsChange change) {
        topics = new KafkaTopics(change.now());
        groups.onMetadataUpdate(new KafkaTopics.Delta(change), topics);
        if (!change.deleted().isEmpty()) {
            scheduleOffsetCleanup();
        }
        newPartitions.topicsChanged(change.before().version()); // P74
    }

    /** Uses a timer, so that the cleanup is retried until its records are stored. */
    private void scheduleOffsetCleanup() {
        timers.set("offset-cleanup", 0, RETRY_MILLIS, this::deleteOffsetsOfDeletedTopics);
        shares.scheduleTopicCleanup();
    }

    /** A topic that was recreated under the same name counts as deleted. */
    private Step<Done> deleteOffsetsOfDeletedTopics() {
        List<GroupCoordinatorShard.DeletedTopic> gone = gone(topics.view());
        if (gone.isEmpty()) {
            return Step.of(List.of(), Done.DONE);
        }
        Step<Done> step = step(groups.onTopicsDeleted(gone), Done.DONE);
        return new Step<>(step.entries(), Done.DONE, true, false, committed -> {
            if (committed) {
                gone.forEach(topic -> read.remove(topic.id()));
            }
        });
    }

    @Override
    public void end() {
        idle.end();
        groups.onUnloaded();
    }

    // ---- members

    public Step<HeartbeatResponse> heartbeat(GroupClient caller, HeartbeatRequest request) {
        var asked = MemberMessages.request(request);
        try {
            var result = KafkaErrors.orRefusal(
                    request.getGroup(),
                    () -> heartbeat(new KafkaCaller(caller, ApiKeys.CONSUMER_GROUP_HEARTBEAT), asked));
            HeartbeatResponse response = MemberMessages.response(result.response(), topics.view());
            return evictions.afterHeartbeat(request, step(releases.apply(asked, result), response));
        } catch (CoordinatorException e) {
            // A group that never committed anything is forgotten with its last member, who may only have been away.
            throw e.error().getReason() == ErrorReason.ERROR_REASON_GROUP_ID_NOT_FOUND
                    ? new CoordinatorException(KafkaErrors.error(request.getGroup(), Errors.UNKNOWN_MEMBER_ID.code()))
                    : e;
        }
    }

    /**
     * Of the newer protocol. A group whose first members, of the classic one, have not agreed on an assignor yet cannot be taken over by it: Kafka's code
     * fails there, and it is a matter of seconds.
     */
    CoordinatorResult<ConsumerGroupHeartbeatResponseData, CoordinatorRecord> heartbeat(
            KafkaCaller caller, ConsumerGroupHeartbeatRequestData request) {
        shares.requireNoQueue(request.groupId());
        admission.requireMember(
                request.groupId(),
                request.memberId(),
                request.instanceId(),
                request.memberEpoch(),
                request.subscribedTopicNames());
        try {
            return groups.consumerGroupHeartbeat(
                    caller, patterns.narrowed(request, caller.caller().mayRead(), topics.view()));
        } catch (NoSuchElementException e) {
            throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception(
                    "members that use the classic protocol are still forming this group");
        }
    }

    /** The member's epoch, stored or about to be; -1 if there is no such member. */
    public int epochOf(String group, String member) {
        return groups.consumerGroupDescribe(List.of(group), SnapshotRegistry.LATEST_EPOCH).get(0).members().stream()
                .filter(one -> one.memberId().equals(member))
                .mapToInt(ConsumerGroupDescribeResponseData.Member::memberEpoch)
                .findFirst()
                .orElse(-1);
    }

    /** @param members by member id or instance id; none for all */
    public Step<List<RemoveMemberResult>> remove(GroupClient caller, String group, List<String> members) {
        GroupDescription.Builder now = describe(group, SnapshotRegistry.LATEST_EPOCH);
        List<String> names = members.isEmpty() ? MemberMessages.ids(now) : members;
        if (now.getType().equals(GroupDescriptions.STREAMS)) {
            return streams.remove(caller, now, names);
        }
        List<LeaveGroupRequestData.MemberIdentity> leaving = new ArrayList<>();
        for (String member : names) {
            boolean isStatic = now.getMembersList().stream()
                    .anyMatch(one -> one.getInstanceId().equals(member));
            leaving.add(new LeaveGroupRequestData.MemberIdentity()
                    .setMemberId(isStatic ? "" : member)
                    .setGroupInstanceId(isStatic ? member : null)
                    .setReason("removed by an operator"));
        }
        var result = KafkaErrors.orRefusal(
                group,
                () -> groups.classicGroupLeave(
                        new KafkaCaller(caller, ApiKeys.LEAVE_GROUP),
                        new LeaveGroupRequestData().setGroupId(group).setMembers(leaving)));
        return step(
                result,
                result.response().members().stream()
                        .map(one -> MemberMessages.removed(group, one))
                        .toList());
    }

    // ---- positions

    public Step<CommitOffsetsResponse> commit(GroupClient caller, CommitOffsetsRequest request) {
        MemberMessages.checkGroup(request.getGroup());
        releases.checkOwnership(request);
        OffsetCommitRequestData storable = OffsetMessages.commit(request, topics.view());
        if (storable.topics().isEmpty()) {
            return Step.of(List.of(), OffsetMessages.committed(request, null, topics.view()));
        }
        var result = KafkaErrors.orRefusal(
                request.getGroup(), () -> commit(new KafkaCaller(caller, ApiKeys.OFFSET_COMMIT), storable));
        var response = OffsetMessages.committed(request, result.response(), topics.view());
        return step(result, admission.explain(request.getGroup(), response));
    }

    CoordinatorResult<OffsetCommitResponseData, CoordinatorRecord> commit(
            KafkaCaller caller, OffsetCommitRequestData request) {
        shares.requireNoQueue(request.groupId());
        return KafkaOffsets.commitAdmitted(this, caller, request);
    }

    /**
     * What is committed as of a snapshot.
     *
     * @param partitions none for all
     */
    public List<CommittedOffset> positions(String group, List<PartitionName> partitions, long offset) {
        MemberMessages.checkGroup(group);
        var found = KafkaErrors.orRefusal(
                group, () -> groups.fetchOffsets(OffsetMessages.fetch(group, partitions), offset));
        newPartitions.requireSettled(found);
        List<CommittedOffset> all = OffsetMessages.fetched(group, found, topics.view());
        Set<String> gone = gone();
        for (CommittedOffset one : all) {
            if (one.getOffset() >= 0 && gone.contains(one.getTopic())) {
                throw new CoordinatorException(
                        ErrorReason.ERROR_REASON_COORDINATOR_LOAD_IN_PROGRESS,
                        "group " + group + ": topic " + one.getTopic()
                                + " was deleted, and its committed offsets are about to be deleted too");
            }
        }
        return all;
    }

    /** Names of topics that are not there any more, or are others, while positions in them are: nearly always none. */
    Set<String> gone() {
        return gone(topics.view()).stream()
                .map(GroupCoordinatorShard.DeletedTopic::name)
                .collect(Collectors.toSet());
    }

    /** The same with their ids. */
    private List<GroupCoordinatorShard.DeletedTopic> gone(TopicsView view) {
        List<GroupCoordinatorShard.DeletedTopic> gone = new ArrayList<>();
        read.forEach((id, topic) -> {
            if (!id.equals(Uuid.ZERO_UUID) && view.topic(KafkaTopics.id(id)) == null) {
                gone.add(new GroupCoordinatorShard.DeletedTopic(id, topic));
            }
        });
        return gone;
    }

    /** One result for each partition, in the same order; without an error it has no position any more. */
    public Step<List<CommittedOffset>> deletePositions(
            GroupClient caller, String group, List<PartitionName> partitions) {
        checkConsumerGroup(group);
        var result = KafkaErrors.orRefusal(
                group,
                () -> groups.deleteOffsets(
                        new KafkaCaller(caller, ApiKeys.OFFSET_DELETE), OffsetMessages.delete(group, partitions)));
        return step(result, OffsetMessages.deleted(group, partitions, result.response()));
    }

    // ---- groups

    /** The consumer groups as of a snapshot, in no order. */
    public List<GroupListing> list(long offset) {
        return groups.listGroups(List.of(), List.of(), offset).stream()
                .filter(group -> !GroupType.SHARE.toString().equalsIgnoreCase(group.groupType()))
                .map(GroupDescriptions::listing)
                .toList();
    }

    /** As of a snapshot, without its positions. */
    public GroupDescription.Builder describe(String group, long offset) {
        checkConsumerGroup(group);
        ConsumerGroupDescribeResponseData.DescribedGroup described =
                groups.consumerGroupDescribe(List.of(group), offset).get(0);
        if (described.errorCode() == Errors.NONE.code()) {
            return evictions.addTo(GroupDescriptions.description(described));
        }
        var application = streams.describe(group, offset);
        if (application.errorCode() == Errors.NONE.code()) {
            return GroupDescriptions.description(application, topics.view());
        }
        DescribeGroupsResponseData.DescribedGroup classic = groups.describeGroups(
                        new KafkaCaller(GroupClient.NODE, ApiKeys.DESCRIBE_GROUPS), List.of(group), offset)
                .get(0);
        if (classic.errorCode() != Errors.NONE.code()) {
            throw new CoordinatorException(KafkaErrors.error(group, classic.errorCode()));
        }
        return evictions.addTo(GroupDescriptions.description(classic));
    }

    public Step<Done> delete(GroupClient caller, String group) {
        checkConsumerGroup(group);
        return deleteAny(caller, group);
    }

    private void checkConsumerGroup(String group) {
        MemberMessages.checkGroup(group);
        if (shares.isQueue(group)) {
            throw new CoordinatorException(GroupConflicts.isQueue(group));
        }
    }

    Step<Done> deleteAny(GroupClient caller, String group) {
        var result = groups.deleteGroups(new KafkaCaller(caller, ApiKeys.DELETE_GROUPS), List.of(group));
        short code = result.response().find(group).errorCode();
        if (code != Errors.NONE.code()) {
            throw new CoordinatorException(KafkaErrors.error(group, code));
        }
        return step(result, Done.DONE);
    }

    // ---- steps

    private Step<Done> timerStep(String key, long delayMillis, CoordinatorResult<Void, CoordinatorRecord> result) {
        return evictions.afterTimer(key, delayMillis, step(result, Done.DONE));
    }

    <A> Step<A> step(CoordinatorResult<?, CoordinatorRecord> result, A answer) {
        if (!result.replayRecords()) {
            result.records().forEach(heap::chargeGroupRecord);
        }
        CompletableFuture<Void> append = result.appendFuture();
        List<KafkaEntry> entries =
                result.records().stream().map(KafkaEntry::new).toList();
        return new Step<>(entries, answer, result.replayRecords(), result.isAtomic(), committed -> {
            if (committed) {
                entries.stream().map(KafkaEntry::group).filter(Objects::nonNull).forEach(onGroupChanged);
            }
            if (append != null && committed) {
                append.complete(null);
            } else if (append != null) {
                append.completeExceptionally(Errors.COORDINATOR_NOT_AVAILABLE.exception());
            }
        });
    }
}
