// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import com.google.protobuf.ByteString;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.Entry;
import io.varve.coordinator.core.StateMachine;
import io.varve.coordinator.core.Step;
import io.varve.coordinator.core.Timers;
import io.varve.coordinator.core.TopicsChange;
import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.internal.v1.NumberedPage;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.StateRecord.StoredHead;
import io.varve.record.Sizes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of the queues of one shard. An operation throws a {@link CoordinatorException} if it is refused. Queries are steps without
 * records, so that they are answered when what they have seen is committed.
 *
 * <p>A reset or a deletion writes only heads, which makes the old pages void at once. A timer deletes void pages afterwards, however many they are.
 * <i>Not thread-safe.</i>
 */
public final class QueueStates implements StateMachine {
    public static final CoordinatorTopic TOPIC = new CoordinatorTopic("__queue_state", 16, "queue");

    /** The limit for the serialized head and pages of one write (Q3). */
    public static final int MAX_WRITE_BYTES = 256 << 10;

    private static final int SWEEP_RECORDS = 5_000;
    private static final long SWEEP_RETRY_MILLIS = 1_000;

    /**
     * @param queues the most queues in one shard
     * @param partitions the most heads in one shard
     * @param pieceBytes a piece of pages ends with the page that reaches this size
     */
    public record Limits(int queues, int partitions, int pieceBytes) {
        public static final Limits DEFAULT = new Limits(2_000, 100_000, 512 << 10);
    }

    private final Limits limits;
    private final CoordinatorMemory memory;
    private final Timers timers;
    private final StateTable table = new StateTable();
    private TopicsView topics = TopicsView.EMPTY;
    private long nextOffset;
    private boolean awaitsTopics; // whether a head's topic is newer than this node's metadata

    public QueueStates(Limits limits, CoordinatorMemory memory, Timers timers) {
        this.limits = limits;
        this.memory = memory;
        this.timers = timers;
    }

    // ---- the operations of leaders

    /** Gives a partition's state to a new core, and creates it if there is none (Q2). */
    public Step<OpenQueueStateResponse> open(OpenQueueStateRequest request) {
        QueuePartition partition = StateMessages.partition(request.getKey());
        requireTopic(partition);
        StoredHead stored = table.heads().get(partition);
        if (stored == null) {
            requireRoom(partition.queue(), 1);
            boolean isFirst =
                    table.heads(partition.queue(), partition.topicId()).isEmpty();
            int initialPartitions =
                    isFirst && isRecreated(partition) ? 0 : initialPartitions(partition, request.getPartitionCount());
            boolean wasAdded = partition.partition() >= initialPartitions; // Q20
            stored = newHead(wasAdded ? request.getLogStartOffset() : request.getStartOffset(), initialPartitions, 0);
        } else if (request.getLeaderEpoch() < stored.head().getLeaderEpoch()) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH,
                    name(partition) + ": the leader epoch " + request.getLeaderEpoch() + " is below "
                            + stored.head().getLeaderEpoch() + ", in which the state was last opened");
        }
        QueueHead head = stored.head().toBuilder()
                .setStateEpoch(newStateEpoch())
                .setLeaderEpoch(request.getLeaderEpoch())
                .setSequence(0)
                .build();
        return Step.of(
                List.of(new StateRecord.Head(partition, stored.with(head).named(nameHash(partition)))),
                OpenQueueStateResponse.newBuilder()
                        .setHead(head)
                        .setPages(table.pages(partition, Long.MIN_VALUE, limits.pieceBytes()))
                        .build());
    }

    /** Returns further pages to the core that has opened the state. */
    public Step<PagePiece> readPages(ReadQueuePagesRequest request) {
        QueuePartition partition = StateMessages.partition(request.getKey());
        var unused = headInEpoch(partition, request.getStateEpoch());
        return Step.of(List.of(), table.pages(partition, request.getFirstPage(), limits.pieceBytes()));
    }

    /** Stores a head and the changed pages atomically (Q3). */
    public Step<Done> write(QueueStateWrite write) {
        QueuePartition partition = StateMessages.partition(write.getKey());
        QueueHead head = write.getHead();
        StoredHead stored = headInEpoch(partition, head.getStateEpoch());
        if (head.getSequence() < stored.head().getSequence()) { // Q3: a delayed write must not undo its repetition.
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    name(partition) + ": write " + head.getSequence() + " has arrived after write "
                            + stored.head().getSequence());
        }
        List<StateRecord> records = new ArrayList<>();
        long bytes = head.getSerializedSize();
        for (NumberedPage page : write.getPagesList()) {
            bytes += page.getPage().size();
            if (!page.getPage().isEmpty()) {
                records.add(new StateRecord.Page(partition, page.getNumber(), page.getPage()));
            } else if (table.hasPage(partition, page.getNumber())) {
                records.add(new StateRecord.Page(partition, page.getNumber(), null));
            }
        }
        if (bytes > MAX_WRITE_BYTES) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                    name(partition) + ": the write has " + Sizes.of(bytes, MAX_WRITE_BYTES) + ", and the limit is "
                            + Sizes.of(MAX_WRITE_BYTES, bytes));
        }
        records.add(new StateRecord.Head(
                partition,
                stored.with(head.toBuilder()
                        .setLeaderEpoch(stored.head().getLeaderEpoch())
                        .setInitialPartitions(stored.head().getInitialPartitions())
                        .build())));
        return Step.of(records, Done.DONE);
    }

    private StoredHead headInEpoch(QueuePartition partition, long stateEpoch) {
        StoredHead stored = table.heads().get(partition);
        if (stored == null || stored.head().getStateEpoch() != stateEpoch) { // Q3
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH,
                    name(partition) + ": the state epoch " + stateEpoch + " has ended, because the state was "
                            + (stored == null
                                    ? "deleted"
                                    : "opened or reset in epoch "
                                            + stored.head().getStateEpoch()));
        }
        return stored;
    }

    // ---- administration

    /** Stores start offsets. If they replace existing state, its core is fenced and its receipts are void (Q21). */
    public Step<Done> start(QueueStarts request) {
        Map<QueuePartition, StateRecord> records = new LinkedHashMap<>();
        int added = 0;
        for (QueueStart start : request.getPartitionsList()) {
            var partition =
                    new QueuePartition(request.getQueue(), Uuids.fromBytes(start.getTopicId()), start.getPartition());
            requireTopic(partition);
            StoredHead before = table.heads().get(partition);
            if (before == null || request.getReplace()) {
                added += before == null ? 1 : 0;
                records.put(partition, new StateRecord.Head(partition, resetHead(partition, start)));
            }
        }
        requireRoom(request.getQueue(), added);
        return replaceHeads(List.copyOf(records.values()));
    }

    /** Replaces a partition's state with one from another cluster (Q24). Like a reset, it fences the core and voids its receipts (Q21). */
    public Step<Done> replace(QueueStart start, StoredPartition copy) {
        QueuePartition partition = copy.partition();
        requireTopic(partition);
        StoredHead before = table.heads().get(partition);
        requireRoom(partition.queue(), before == null ? 1 : 0);
        List<NumberedPage> old =
                table.pages(partition, Long.MIN_VALUE, Long.MAX_VALUE).getPagesList();
        long growth = StateTable.pageBytes(copy.pages()) - StateTable.pageBytes(old);
        if (growth > 0) {
            memory.require(growth, name(partition) + ": the copied state cannot be stored", "delete unused queues");
        }
        StoredHead reset = resetHead(partition, start);
        QueueHead head = reset.head().toBuilder()
                .setEndOffset(copy.head().getEndOffset())
                .build();

        Map<Long, ByteString> left = new LinkedHashMap<>();
        old.forEach(page -> left.put(page.getNumber(), page.getPage()));
        List<StateRecord> records = new ArrayList<>();
        for (NumberedPage page : copy.pages()) {
            if (!page.getPage().equals(left.remove(page.getNumber()))) {
                records.add(new StateRecord.Page(partition, page.getNumber(), page.getPage()));
            }
        }
        left.keySet().forEach(number -> records.add(new StateRecord.Page(partition, number, null)));
        records.add(new StateRecord.Head(partition, (before == null ? reset : before).with(head)));
        if (sizeBytes(records) <= MAX_WRITE_BYTES / 2) { // The framing of small records can double their size.
            return Step.of(records, Done.DONE);
        }
        // Q24: any first part of these records may be all that is stored, so the end offset moves last.
        records.clear();
        records.add(new StateRecord.Head(partition, reset));
        copy.pages().forEach(page -> records.add(new StateRecord.Page(partition, page.getNumber(), page.getPage())));
        records.add(new StateRecord.Head(partition, reset.with(head)));
        scheduleSweep();
        return new Step<>(records, Done.DONE, true, false, Step.Ending.NONE);
    }

    private StoredHead resetHead(QueuePartition partition, QueueStart start) {
        StoredHead stored = table.heads().get(partition);
        QueueHead before = stored == null ? QueueHead.getDefaultInstance() : stored.head();
        StoredHead reset = newHead(
                start.getOffset(), initialPartitions(partition, start.getPartitionCount()), before.getLeaderEpoch());
        ByteString source = start.getSourceTopicId().isEmpty() ? before.getSourceTopicId() : start.getSourceTopicId();
        return reset.with(reset.head().toBuilder().setSourceTopicId(source).build())
                .named(nameHash(partition));
    }

    /** Deletes a queue's state for some topics, or for all if none is named (Q21). */
    public Step<Done> delete(QueueTopics request) {
        Set<ByteString> topicIds = Set.copyOf(request.getTopicIdsList());
        Stream<StateRecord> deletedTopics = table.deletedTopics().stream()
                .filter(key -> topicIds.isEmpty() && key.queue().equals(request.getQueue()))
                .map(key -> new StateRecord.DeletedTopic(key, false));
        Stream<StateRecord> heads = table.heads(request.getQueue()).keySet().stream()
                .filter(partition -> topicIds.isEmpty() || topicIds.contains(Uuids.toBytes(partition.topicId())))
                .map(partition -> new StateRecord.Head(partition, null));
        return replaceHeads(Stream.concat(deletedTopics, heads).toList());
    }

    /** The step is atomic unless it exceeds the size of a write, which takes thousands of partitions. It is safe to repeat either way. */
    private Step<Done> replaceHeads(List<StateRecord> heads) {

        if (!heads.isEmpty()) {
            scheduleSweep();
        }
        return new Step<>(heads, Done.DONE, true, sizeBytes(heads) <= MAX_WRITE_BYTES, Step.Ending.NONE);
    }

    private static long sizeBytes(List<StateRecord> records) {
        long bytes = 0;
        for (StateRecord record : records) {
            byte[] value = record.value();
            bytes += record.key().length + (value == null ? 0 : value.length);
        }
        return bytes;
    }

    /** Returns the state of all partitions of a queue; nothing if it has none. */
    public Step<List<StoredPartition>> describe(String queue) {
        List<StoredPartition> found = new ArrayList<>();
        table.heads(queue).forEach((partition, stored) -> {
            PagePiece all = table.pages(partition, Long.MIN_VALUE, Long.MAX_VALUE);
            found.add(new StoredPartition(partition, stored.head(), all.getPagesList()));
        });
        return Step.of(List.of(), found);
    }

    /** Returns every head with only its lowest page, which is enough for {@link StoredPartition#positions}. */
    public Step<List<StoredPartition>> firstPages() {
        List<StoredPartition> found = new ArrayList<>();
        table.heads()
                .forEach((partition, stored) ->
                        found.add(new StoredPartition(partition, stored.head(), table.firstPage(partition))));
        return Step.of(List.of(), found);
    }

    /** Returns the queues that have state, with their topics, ordered by name. */
    public Step<List<QueueTopics>> list() {
        Map<String, Set<UUID>> byQueue = new LinkedHashMap<>();
        for (QueuePartition partition : table.heads().keySet()) {
            byQueue.computeIfAbsent(partition.queue(), queue -> new LinkedHashSet<>())
                    .add(partition.topicId());
        }
        List<QueueTopics> queues = new ArrayList<>();
        byQueue.forEach((queue, topicIds) -> queues.add(QueueTopics.newBuilder()
                .setQueue(queue)
                .addAllTopicIds(topicIds.stream().map(Uuids::toBytes).toList())
                .build()));
        return Step.of(List.of(), queues);
    }

    // ---- new heads

    /** The epoch is 1 above the offset of the step's first record, so it is positive and never repeats (Q2). */
    private long newStateEpoch() {
        return nextOffset + 1;
    }

    private StoredHead newHead(long startOffset, int initialPartitions, int leaderEpoch) {
        QueueHead head = QueueHead.newBuilder()
                .setStateEpoch(newStateEpoch())
                .setOldestReceiptEpoch(newStateEpoch())
                .setLeaderEpoch(leaderEpoch)
                .setEndOffset(startOffset)
                .setInitialPartitions(initialPartitions)
                .build();
        return new StoredHead(head, nextOffset, topics.version(), null);
    }

    /** Returns whether the queue has read an earlier topic of this name, swept or not (Q20). The new topic must have no head yet. */
    private boolean isRecreated(QueuePartition partition) {
        UUID name = nameHash(partition);
        return requireTopic(partition).isNewFrom(0)
                && (table.deletedTopics().contains(StateRecord.DeletedTopic.of(partition.queue(), name))
                        || table.heads(partition.queue()).values().stream()
                                .anyMatch(head -> name.equals(head.nameHash())));
    }

    private UUID nameHash(QueuePartition partition) {
        return UUID.nameUUIDFromBytes(requireTopic(partition).name().getBytes(StandardCharsets.UTF_8));
    }

    private int initialPartitions(QueuePartition partition, int partitionCount) {
        var first = table.heads(partition.queue(), partition.topicId()).firstEntry();
        return first == null ? partitionCount : first.getValue().head().getInitialPartitions();
    }

    private TopicsView.Topic requireTopic(QueuePartition partition) {
        TopicsView.Topic topic = topics.topic(partition.topicId());
        if (topic == null) {
            throw new CoordinatorException(
                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID,
                    "the coordinator of queue " + partition.queue() + " knows no topic with the id "
                            + Uuids.toText(partition.topicId()));
        }
        return topic;
    }

    private void requireRoom(String queue, int addedHeads) {
        if (addedHeads > 0 && table.heads(queue).isEmpty() && table.queueCount() >= limits.queues()) {
            throw noRoom(queue, table.queueCount() + 1, "queues", limits.queues());
        }
        if (addedHeads > 0 && table.heads().size() + addedHeads > limits.partitions()) {
            throw noRoom(queue, table.heads().size() + addedHeads, "partitions", limits.partitions());
        }
        if (addedHeads > 0) {
            memory.require(
                    addedHeads * StateTable.headBytes(queue),
                    "queue " + queue + " cannot store the state of further partitions",
                    "delete unused queues");
        }
    }

    private static CoordinatorException noRoom(String queue, int wanted, String things, int limit) {
        return new CoordinatorException(ErrorReasons.error(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                "queue " + queue + " would make " + TOPIC.partitionName(TOPIC.shardOf(queue)) + " store the state of "
                        + wanted + " " + things + ", and the limit is " + limit,
                "delete unused queues with varve queue delete",
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of("limit", Integer.toString(limit), "actual", Integer.toString(wanted))));
    }

    private String name(QueuePartition partition) {
        TopicsView.Topic topic = topics.topic(partition.topicId());
        return "queue " + partition.queue() + ", " + (topic == null ? Uuids.toText(partition.topicId()) : topic.name())
                + "-" + partition.partition();
    }

    // ---- deleted topics and void pages

    private void scheduleSweep() {
        timers.set("sweep", 0, SWEEP_RETRY_MILLIS, this::sweep);
    }

    /** Replaces the heads of deleted topics with their names (Q20), or else deletes void pages, and runs again until it finds nothing. */
    private Step<Done> sweep() {
        Set<StateRecord> changes = new LinkedHashSet<>();
        table.deletedTopics().stream()
                .limit(Math.max(0, table.deletedTopics().size() - limits.queues()))
                .forEach(oldest -> changes.add(new StateRecord.DeletedTopic(oldest, false)));
        awaitsTopics = false;
        table.heads().forEach((partition, stored) -> {
            if (topics.topic(partition.topicId()) != null) {
                return;
            }
            if (topics.version() <= stored.metadataIndex()) {
                awaitsTopics = true;
            } else if (changes.size() < SWEEP_RECORDS) {
                if (stored.nameHash() != null) { // It goes first, because only a part of the step may be stored.
                    changes.add(new StateRecord.DeletedTopic(
                            StateRecord.DeletedTopic.of(partition.queue(), stored.nameHash()), true));
                }
                changes.add(new StateRecord.Head(partition, null));
            }
        });
        List<StateRecord> records = changes.isEmpty() ? table.voidPages(SWEEP_RECORDS) : List.copyOf(changes);
        return new Step<>(records, Done.DONE, true, false, committed -> {
            if (committed && !records.isEmpty()) {
                scheduleSweep();
            }
        });
    }

    // ---- the runtime's calls

    @Override
    public void load(long offset, @Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        if (key == null) {
            throw new IllegalArgumentException("the record at offset " + offset + " has no key");
        }
        table.load(offset, StateRecord.decode(offset, key, value));
    }

    @Override
    public void begin(TopicsView current) {
        topics = current;
        scheduleSweep();
    }

    @Override
    public void replay(long offset, Entry entry) {
        table.write(offset, (StateRecord) entry);
        nextOffset = offset + 1;
    }

    @Override
    public void snapshot(long offset) {
        nextOffset = Math.max(nextOffset, offset);
    }

    @Override
    public void revertTo(long offset) {
        table.revertTo(offset);
        nextOffset = offset;
    }

    @Override
    public void forgetBefore(long offset) {
        table.forgetBefore(offset);
    }

    @Override
    public void topicsChanged(TopicsChange change) {
        topics = change.now();
        if (awaitsTopics || !change.deleted().isEmpty()) {
            scheduleSweep();
        }
    }

    @Override
    public long heapBytes() {
        return table.heapBytes();
    }

    @Override
    public void end() {}
}
