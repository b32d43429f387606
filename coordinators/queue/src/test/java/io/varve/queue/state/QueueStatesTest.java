// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.state;

import static io.varve.queue.state.TestStates.BILLS;
import static io.varve.queue.state.TestStates.MAILS;
import static io.varve.queue.state.TestStates.QUEUE;
import static io.varve.queue.state.TestStates.SHARD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.coordinator.core.Done;
import io.varve.memory.StateShare;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.QueueRecord;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.queue.core.QueuePartition;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueueStatesTest {
    private static final QueuePartition FIRST = new QueuePartition(QUEUE, MAILS, 0);
    private static final QueuePartition SECOND = new QueuePartition(QUEUE, MAILS, 1);
    private static final QueuePartition OTHER_TOPIC = new QueuePartition(QUEUE, BILLS, 0);
    private static final long LOG_START = 5;
    private static final QueuePage EMPTY = QueuePage.getDefaultInstance();

    private TestStates states = new TestStates(QueueStates.Limits.DEFAULT);

    // ---- open and write

    @Test
    void shouldKeepTheFirstStartOffsetWhenALaterLeaderOpens() {
        QueueHead first = states.get(open(FIRST, 1, 100, 2)).getHead();
        states.failOver();
        QueueHead second = states.get(open(FIRST, 2, 900, 2)).getHead();

        assertThat(first.getStateEpoch()).isPositive().isLessThan(second.getStateEpoch());
        assertThat(second.getEndOffset()).isEqualTo(100);
        assertThat(second.getOldestReceiptEpoch()).isEqualTo(first.getStateEpoch());
    }

    @Test
    void shouldFenceADeposedLeader() {
        QueueHead deposed = states.get(open(FIRST, 1, 0, 2)).getHead();
        states.get(open(FIRST, 2, 0, 2));

        assertThat(states.refusal(write(FIRST, deposed, 1, 10, Map.of())).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
        assertThat(states.refusal(open(FIRST, 1, 0, 2)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH);
    }

    @Test
    void shouldRefuseADelayedWriteWithoutFencingItsWriter() {
        QueueHead head = open(FIRST).getHead();
        states.get(write(FIRST, head, 2, 20, Map.of()));

        Error refusal = states.refusal(write(FIRST, head, 1, 10, Map.of(0L, page(3))));

        assertThat(refusal.getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION);
        assertThat(refusal.getRetriable()).isTrue();
        assertThat(stored(FIRST).head().getEndOffset()).isEqualTo(20);
        assertThat(stored(FIRST).pages()).isEmpty();
    }

    @Test
    void shouldLoadWhatWasWrittenAndKeepItsOwnFieldsOfTheHead() {
        QueueHead head = states.get(open(FIRST, 7, 0, 2)).getHead();
        QueueHead claimed =
                head.toBuilder().setLeaderEpoch(1).setInitialPartitions(9).build();
        states.get(write(FIRST, claimed, 1, 3000, Map.of(0L, page(1), 1L, page(2), 2L, page(3))));
        states.get(write(FIRST, claimed, 2, 3000, Map.of(0L, EMPTY, 2L, page(4), 8L, EMPTY)));

        states.failOver();

        assertThat(stored(FIRST).parsedPages()).isEqualTo(Map.of(1L, page(2), 2L, page(4)));
        assertThat(stored(FIRST).head())
                .isEqualTo(head.toBuilder().setSequence(2).setEndOffset(3000).build());
        assertThat(states.get(open(FIRST, 7, 0, 2)).getHead().getSequence()).isZero();
    }

    @Test
    void shouldAnswerOnlyAfterTheCommitAndRollBackARefusedWrite() {
        QueueHead head = open(FIRST).getHead();
        states.get(write(FIRST, head, 1, 2000, Map.of(0L, page(1), 1L, page(2))));
        StoredPartition before = stored(FIRST);
        states.commits = false;
        var write = write(FIRST, head, 2, 3000, Map.of(0L, EMPTY, 1L, page(5), 2L, page(6)));
        var reset = reset(FIRST, 0);
        var described = states.coordinator.describe(QUEUE);
        states.settle();
        assertThat(List.of(write, reset, described)).noneMatch(CompletableFuture::isDone);

        states.log.pending.remove().appending().onRefused("too few replicas");
        states.commits = true;

        assertThat(states.refusal(write).getRetriable()).isTrue();
        assertThat(stored(FIRST)).isEqualTo(before);
        states.get(write(FIRST, head, 3, 3000, Map.of()));
    }

    @Test
    void shouldRefuseAWriteAboveItsSizeLimit() {
        QueueHead head = open(FIRST).getHead();
        QueuePage large = QueuePage.newBuilder()
                .addRuns(StoredRun.newBuilder().setCount(1).setReason("x".repeat(QueueStates.MAX_WRITE_BYTES)))
                .build();

        assertThat(states.refusal(write(FIRST, head, 1, 1, Map.of(0L, large))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
    }

    @Test
    void shouldRefuseOnlyNewStateWhileTheNodesMemoryIsFull() {
        QueueHead head = open(FIRST).getHead();
        long headBytes = states.pool.usedBytes(StateShare.QUEUES);
        states.pool.open(StateShare.QUEUES, "other queues").set(states.pool.limitBytes());

        states.get(write(FIRST, head, 1, 9000, Map.of(2L, page(1))));
        assertThat(open(FIRST).getPages().getPagesList()).hasSize(1);
        QueueStarts starts = QueueStarts.newBuilder()
                .setQueue(TestStates.QUEUE)
                .addPartitions(QueueStart.newBuilder()
                        .setTopicId(Uuids.toBytes(TestStates.BILLS))
                        .setPartitionCount(2))
                .build();
        assertThat(states.refusal(states.coordinator.start(starts)).getMessage())
                .contains("memory for queues is full", "VARVE_MEMORY");

        long withPage = states.pool.usedBytes(StateShare.QUEUES) - states.pool.limitBytes();
        assertThat(withPage).isGreaterThan(headBytes);
        states.failOver();
        assertThat(states.pool.usedBytes(StateShare.QUEUES)).isEqualTo(withPage);
    }

    @Test
    void shouldReturnPagesInPiecesToTheOpeningCoreOnly() {
        states = new TestStates(new QueueStates.Limits(10, 10, 1));
        states.get(write(FIRST, open(FIRST).getHead(), 1, 9000, Map.of(2L, page(1), 7L, page(2))));

        OpenQueueStateResponse opened = open(FIRST);
        ReadQueuePagesRequest next = ReadQueuePagesRequest.newBuilder()
                .setKey(StateMessages.key(FIRST))
                .setStateEpoch(opened.getHead().getStateEpoch())
                .setFirstPage(3)
                .build();
        PagePiece rest = states.get(states.coordinator.readPages(next));

        assertThat(List.of(opened.getPages(), rest))
                .extracting(PagePiece::getPagesCount, piece -> piece.getPages(0).getNumber(), PagePiece::getMore)
                .containsExactly(tuple(1, 2L, true), tuple(1, 7L, false));
        open(FIRST);
        assertThat(states.refusal(states.coordinator.readPages(next)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
    }

    @Test
    void shouldBeginAnAddedPartitionAtItsStart() {
        states.get(open(FIRST, 1, 100, 2));

        assertThat(states.get(open(SECOND, 1, 100, 3)).getHead().getEndOffset()).isEqualTo(100);
        assertThat(states.get(open(new QueuePartition(QUEUE, MAILS, 2), 1, 100, 3))
                        .getHead()
                        .getEndOffset())
                .isEqualTo(LOG_START);
        assertThat(states.get(open(new QueuePartition(QUEUE, BILLS, 2), 1, 100, 3))
                        .getHead()
                        .getEndOffset())
                .isEqualTo(100);
    }

    @Test
    void shouldBeginARecreatedTopicAtItsStartUnlessTheQueueWasDeleted() {
        UUID recreated = new UUID(7, 7);
        open(OTHER_TOPIC);
        states.topics(11, MAILS);
        states.topics(12, MAILS, recreated);
        var partition = new QueuePartition(QUEUE, recreated, 0);

        assertThat(states.get(open(partition, 1, 100, 2)).getHead().getEndOffset())
                .isEqualTo(LOG_START);

        states.get(states.coordinator.delete(
                QueueTopics.newBuilder().setQueue(QUEUE).build()));
        assertThat(states.get(open(partition, 1, 100, 2)).getHead().getEndOffset())
                .isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"before the deletion", "before the sweep is stored", "after the sweep"})
    void shouldBeginARecreatedTopicAtItsStartIfTheCoordinatorHasMoved(String when) {
        UUID recreated = new UUID(7, 7);
        open(OTHER_TOPIC);
        states.settle();
        if (!when.equals("before the deletion")) {
            states.commits = when.equals("after the sweep");
            states.topics(11, MAILS);
            states.commits = true;
        }
        states.failOver(12, MAILS, recreated);

        for (int partition = 0; partition < 2; partition++) {
            var opened = states.get(open(new QueuePartition(QUEUE, recreated, partition), 1, 100, 2));
            assertThat(opened.getHead().getEndOffset()).isEqualTo(LOG_START);
        }
        assertThat(states.get(open(FIRST, 1, 100, 2)).getHead().getEndOffset()).isEqualTo(100);
    }

    @Test
    void shouldRememberOnlyTheLatestDeletedTopics() {
        states = new TestStates(new QueueStates.Limits(1, 100, 512 << 10));
        states.get(open(FIRST, 1, 100, 2));
        states.get(open(OTHER_TOPIC, 1, 100, 2));
        states.topics(11, BILLS);
        states.topics(12);
        var mails = new QueuePartition(QUEUE, MAILS, 0);
        var bills = new QueuePartition(QUEUE, new UUID(7, 7), 0);

        assertThat(states.compacted()).hasSize(1);
        states.failOver(13, mails.topicId(), bills.topicId());
        assertThat(states.get(open(mails, 1, 100, 2)).getHead().getEndOffset()).isEqualTo(100);
        assertThat(states.get(open(bills, 1, 100, 2)).getHead().getEndOffset()).isEqualTo(LOG_START);
    }

    // ---- reset and delete

    @Test
    void shouldFenceTheCoreAndVoidItsReceiptsAndPagesOnAReset() {
        QueueHead head = states.get(open(FIRST, 4, 0, 2)).getHead();
        states.get(write(FIRST, head.toBuilder().setDiscarded(3).build(), 1, 3000, Map.of(0L, page(1), 2L, page(1))));

        states.get(reset(FIRST, 1500));

        assertThat(states.refusal(write(FIRST, head, 2, 3000, Map.of())).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
        assertThat(states.refusal(open(FIRST, 3, 0, 2)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH);
        OpenQueueStateResponse opened = states.get(open(FIRST, 4, 0, 2));
        assertThat(opened.getHead().getEndOffset()).isEqualTo(1500);
        assertThat(opened.getHead().getDiscarded()).isZero();
        assertThat(opened.getHead().getOldestReceiptEpoch()).isGreaterThan(head.getStateEpoch());
        assertThat(opened.getPages().getPagesList()).isEmpty();
        assertThat(states.compacted()).hasSize(1);
    }

    @Test
    void shouldLeaveExistingStateAloneWhenStartOffsetsAreOnlyAdded() {
        QueueHead head = open(FIRST).getHead();

        states.get(states.coordinator.start(QueueStarts.newBuilder()
                .setQueue(QUEUE)
                .addPartitions(start(FIRST, 70))
                .addPartitions(start(SECOND, 70))
                .build()));

        assertThat(stored(FIRST).head()).isEqualTo(head);
        assertThat(stored(SECOND).head().getEndOffset()).isEqualTo(70);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotRevivePagesWhoseTombstonesWereLost(boolean deletes) {
        QueueHead head = open(FIRST).getHead();
        for (int sequence = 0; sequence < 12; sequence++) {
            Map<Long, QueuePage> pages = new HashMap<>();
            LongStream.range(sequence * 500L, (sequence + 1) * 500L).forEach(number -> pages.put(number, page(1)));
            states.get(write(FIRST, head, sequence + 1, 10_000_000, pages));
        }
        states.commits = false;
        var change = deletes ? delete() : reset(FIRST, 9_000_000);
        states.settle();
        states.commitOne();
        assertThat(change).isCompleted();
        assertThat(states.compacted()).hasSizeGreaterThanOrEqualTo(6000);

        states.failOver();
        var opening = open(FIRST, 1, 9_000_000, 2);
        states.commits = true;
        OpenQueueStateResponse opened = states.get(opening);
        states.get(write(FIRST, opened.getHead(), 1, 10_000_000, Map.of(5999L, page(2))));
        states.failOver();

        assertThat(opened.getHead().getStateEpoch()).isGreaterThan(head.getStateEpoch());
        assertThat(opened.getPages().getPagesList()).isEmpty();
        assertThat(stored(FIRST).parsedPages()).isEqualTo(Map.of(5999L, page(2)));
        assertThat(states.compacted()).hasSize(2);
    }

    @Test
    void shouldDeleteOnlyTheNamedTopicAndFenceItsCore() {
        QueueHead head = open(FIRST).getHead();
        open(OTHER_TOPIC);

        states.get(delete(MAILS));
        states.get(delete(MAILS));

        assertThat(states.refusal(write(FIRST, head, 1, 1, Map.of())).getMessage())
                .contains("queue mailers, mails-0", "deleted");
        assertThat(states.get(states.coordinator.list(SHARD)))
                .singleElement()
                .extracting(QueueTopics::getTopicIdsList)
                .isEqualTo(List.of(Uuids.toBytes(BILLS)));
    }

    @Test
    void shouldDropTheStateOfADeletedTopic() {
        states.get(write(FIRST, open(FIRST).getHead(), 1, 9, Map.of(0L, page(1))));
        open(OTHER_TOPIC);

        states.topics(11, BILLS);

        assertThat(states.compacted())
                .filteredOn(record -> !(record instanceof StateRecord.DeletedTopic))
                .extracting(StateRecord::partition)
                .containsExactly(OTHER_TOPIC);
        assertThat(states.refusal(open(FIRST, 1, 0, 2)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID);
    }

    @Test
    void shouldNotTakeATopicForDeletedWhileItsOwnMetadataIsOlder() {
        open(FIRST);

        states.failOver(9);
        assertThat(states.compacted()).singleElement().isInstanceOf(StateRecord.Head.class);

        states.topics(12, BILLS);
        assertThat(states.compacted()).singleElement().isInstanceOf(StateRecord.DeletedTopic.class);
    }

    @Test
    void shouldBoundQueuesAndPartitionsUntilAQueueIsDeleted() {
        states = new TestStates(new QueueStates.Limits(1, 2, 1000));
        String neighbour = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "queue-" + i)
                .filter(name -> QueueStates.TOPIC.shardOf(name) == SHARD)
                .findFirst()
                .orElseThrow();
        var another = new QueuePartition(neighbour, MAILS, 0);
        open(FIRST);
        open(SECOND);
        states.failOver();

        assertThat(states.refusal(open(another, 1, 0, 2)).getMessage()).contains("2 queues, and the limit is 1");
        assertThat(states.refusal(open(OTHER_TOPIC, 1, 0, 2)).getMessage())
                .contains("3 partitions, and the limit is 2");
        states.get(delete());
        assertThat(open(another).hasHead()).isTrue();
    }

    // ---- the format

    @Test
    void shouldSummarizeOnlyTheRunsBelowTheEndOffset() {
        QueuePage page = QueuePage.newBuilder()
                .addRuns(StoredRun.newBuilder().setFirst(4).setCount(1).setState(StoredState.STORED_STATE_DEAD))
                .addRuns(StoredRun.newBuilder().setFirst(5).setCount(2).setState(StoredState.STORED_STATE_ACQUIRED))
                .addRuns(StoredRun.newBuilder().setFirst(7).setCount(3).setDueMs(501))
                .addRuns(StoredRun.newBuilder().setFirst(10).setCount(90).setDueMs(500))
                .build();
        states.get(write(FIRST, open(FIRST).getHead(), 1, 1024 + 14, Map.of(1L, page, 2L, page(9))));

        QueuePartitionDescription summary = stored(FIRST).summary(500).getDescription();

        assertThat(summary.getFirstUnfinishedOffset()).isEqualTo(1028);
        assertThat(summary.getRecords())
                .isEqualTo(QueueCounts.newBuilder()
                        .setDead(1)
                        .setAcquired(2)
                        .setDelayed(3)
                        .setAvailable(4)
                        .build());
    }

    @Test
    void shouldEncodeAPageAsTheGeneratedClassDoesAndRefuseALaterVersion() {
        StateRecord record = new StateRecord.Page(FIRST, 0, page(3).toByteString());
        QueueRecord.Builder generated = QueueRecord.newBuilder().setVersion(1).setPage(page(3));

        assertThat(record.value()).isEqualTo(generated.build().toByteArray());
        ByteBuffer later = ByteBuffer.wrap(generated.setVersion(3).build().toByteArray());
        assertThatThrownBy(() -> StateRecord.decode(8, ByteBuffer.wrap(record.key()), later))
                .hasMessageContaining("offset 8 has version 3");
        StateRecord bitmap = new StateRecord.Page(FIRST, -1, page(3).toByteString());
        assertThat(bitmap.value())
                .as("earlier releases refuse a bitmap")
                .isEqualTo(generated.setVersion(2).build().toByteArray());
    }

    private OpenQueueStateResponse open(QueuePartition partition) {
        return states.get(open(partition, 1, 0, 2));
    }

    private CompletableFuture<OpenQueueStateResponse> open(
            QueuePartition partition, int leaderEpoch, long startOffset, int partitionCount) {
        return states.coordinator.open(OpenQueueStateRequest.newBuilder()
                .setKey(StateMessages.key(partition))
                .setLeaderEpoch(leaderEpoch)
                .setStartOffset(startOffset)
                .setLogStartOffset(LOG_START)
                .setPartitionCount(partitionCount)
                .build());
    }

    private CompletableFuture<Done> write(
            QueuePartition partition, QueueHead opened, long sequence, long endOffset, Map<Long, QueuePage> pages) {
        QueueHead head =
                opened.toBuilder().setSequence(sequence).setEndOffset(endOffset).build();
        return states.coordinator.write(StateMessages.write(partition, head, new TreeMap<>(pages)));
    }

    private CompletableFuture<Done> reset(QueuePartition partition, long offset) {
        return states.coordinator.start(QueueStarts.newBuilder()
                .setQueue(QUEUE)
                .setReplace(true)
                .addPartitions(start(partition, offset))
                .build());
    }

    private static QueueStart.Builder start(QueuePartition partition, long offset) {
        return QueueStart.newBuilder()
                .setTopicId(Uuids.toBytes(partition.topicId()))
                .setPartition(partition.partition())
                .setOffset(offset)
                .setPartitionCount(2);
    }

    private CompletableFuture<Done> delete(UUID... topics) {
        return states.coordinator.delete(QueueTopics.newBuilder()
                .setQueue(QUEUE)
                .addAllTopicIds(Stream.of(topics).map(Uuids::toBytes).toList())
                .build());
    }

    private StoredPartition stored(QueuePartition partition) {
        return states.get(states.coordinator.describe(QUEUE)).stream()
                .filter(one -> one.partition().equals(partition))
                .findFirst()
                .orElseThrow();
    }

    private static QueuePage page(int records) {
        return QueuePage.newBuilder()
                .addRuns(StoredRun.newBuilder().setCount(records))
                .build();
    }
}
