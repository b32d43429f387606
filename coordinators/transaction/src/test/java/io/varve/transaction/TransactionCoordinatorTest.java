// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import static io.varve.transaction.TestCoordinator.FIRST;
import static io.varve.transaction.TestCoordinator.ID;
import static io.varve.transaction.TestCoordinator.SECOND;
import static io.varve.transaction.TestCoordinator.TIMEOUT_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.ErrorReasons;
import io.varve.proto.coordinator.v1.StoredProducer;
import io.varve.proto.coordinator.v1.TransactionRecord;
import io.varve.proto.internal.v1.Marker;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionState;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.CoordinatorPosition;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TransactionCoordinatorTest {
    private final TestCoordinator node = new TestCoordinator(TransactionSettings.DEFAULT);
    private final TransactionCoordinator coordinator = node.coordinator;

    @Test
    void shouldSendNoMarkerAndNoAnswerBeforeTheDecisionIsCommitted() { // T2
        ProducerIdAndEpoch producer = begin();
        node.get(node.write(producer, SECOND));
        node.commitsWrites = false;

        var commit = node.commit(producer);
        assertThat(commit).isNotDone();
        assertThat(node.markers).isEmpty();
        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_ONGOING);

        node.commitsWrites = true;
        assertThat(node.get(commit)).isEqualTo(new ProducerIdAndEpoch(producer.id(), (short) 1));
        assertThat(node.markers).extracting(Marker::getLeaderEpoch).containsExactly(5, 6);
        assertThat(node.markers).allMatch(marker -> marker.getCommit() && marker.getProducerEpoch() == 1);
        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT);
    }

    @Test
    void shouldWriteTwoRecordsForEachTransactionOfABusyProducer() { // T2
        ProducerIdAndEpoch producer = node.init();
        for (int i = 0; i < 10; i++) {
            node.get(node.write(producer, FIRST));
            producer = node.get(node.commit(producer));
        }
        assertThat(node.log.endOffset()).isEqualTo(1 + 20);

        node.advance(1000);
        node.failOver();
        assertThat(node.markers).as("a completed transaction is not sent again").hasSize(10);
    }

    @Test
    void shouldHoldTheNextTransactionUntilTheMarkersAreCommitted() { // T1, T7, T12
        ProducerIdAndEpoch producer = node.init();
        CoordinatorPosition admitted = node.get(node.write(producer, FIRST));
        node.commitsMarkers = false;
        var next = node.write(node.get(node.commit(producer)), FIRST);
        assertThat(next).isNotDone();

        node.commitsMarkers = true;
        CoordinatorPosition decided =
                new CoordinatorPosition(1, node.markers.get(0).getCoordinatorOffset());
        assertThat(decided.isBefore(admitted)).isFalse();
        assertThat(decided.isBefore(node.get(next))).isTrue();
    }

    @Test
    void shouldAddThePartitionsThatWaitedForMarkersWithOneWrite() { // T7
        ProducerIdAndEpoch producer = begin();
        node.commitsMarkers = false;
        ProducerIdAndEpoch next = node.get(node.commit(producer));
        var writes = List.of(node.write(next, FIRST), node.write(next, SECOND));
        node.commitsMarkers = true;
        node.commitsWrites = false;
        node.settle();

        node.log.commit();
        node.settle();

        assertThat(writes).allMatch(write -> write.isDone() && !write.isCompletedExceptionally());
    }

    @Test
    void shouldGiveUpWaitingForMarkersAfterFiveSeconds() { // T7
        ProducerIdAndEpoch producer = begin();
        node.leaders.put(FIRST, new MarkerPort.Leader(0, 6));
        var next = node.write(node.get(node.commit(producer)), SECOND);

        node.advance(TransactionCoordinator.PARK_TIMEOUT.toMillis());

        assertThat(node.refusal(next).getReason()).isEqualTo(ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS);
        assertThat(node.describe().getPartitions(0).getMarkerProblem()).isEqualTo("the partition has no leader");
        assertThat(coordinator.pendingMarkers()).isEqualTo(1);
    }

    @Test
    void shouldAbortTheOpenTransactionAndFenceItsProducerWhenAnotherInstanceStarts() { // T5
        ProducerIdAndEpoch zombie = begin();
        node.commitsMarkers = false;
        var init = node.run(coordinator.init(ID, TIMEOUT_MILLIS, null));
        assertThat(init).isNotDone();

        node.commitsMarkers = true;
        assertThat(node.get(init).epoch()).isEqualTo((short) 2);
        assertThat(node.markers).singleElement().matches(marker -> !marker.getCommit());
        Error refusal = node.refusal(node.commit(zombie));
        assertThat(refusal.getMessage())
                .isEqualTo(
                        "another producer has taken over transactional id billing: it is producer 100 in epoch 2, and"
                                + " this is producer 100 in epoch 0");
        assertThat(refusal.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        assertThat(List.of(
                        coordinator.init(ID, TIMEOUT_MILLIS, zombie),
                        coordinator.end(ID, zombie, false, true),
                        node.write(zombie, FIRST)))
                .extracting(call -> node.refusal(call).getReason())
                .containsOnly(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
    }

    @Test
    void shouldAnswerARepeatedInitWithTheSameEpoch() { // T5
        ProducerIdAndEpoch producer = node.init();
        ProducerIdAndEpoch raised = node.get(coordinator.init(ID, TIMEOUT_MILLIS, producer));

        assertThat(raised.epoch()).isEqualTo((short) 1);
        assertThat(node.get(coordinator.init(ID, TIMEOUT_MILLIS, producer))).isEqualTo(raised);
    }

    @Test
    void shouldAnswerARepeatedInitOfAnExpiredIdWithTheSameProducer() { // T5
        ProducerIdAndEpoch expired = new ProducerIdAndEpoch(7, (short) 3);
        ProducerIdAndEpoch created = node.get(coordinator.init(ID, TIMEOUT_MILLIS, expired));

        assertThat(node.get(coordinator.init(ID, TIMEOUT_MILLIS, expired))).isEqualTo(created);
    }

    @Test
    void shouldGiveNoFinalAnswerWithoutACommittedRecord() { // T3
        ProducerIdAndEpoch producer = node.init();
        node.get(coordinator.add(ID, producer, List.of(FIRST)));
        node.get(coordinator.end(ID, producer, true, false));
        node.commitsWrites = false;

        var repeat = node.run(coordinator.end(ID, producer, true, false));
        var refused = node.commit(new ProducerIdAndEpoch(7, (short) 0));
        node.log.pending.remove().appending().onUnknown("another node leads");

        assertThat(node.refusal(repeat).getRetriable()).isTrue();
        assertThat(node.refusal(refused).getRetriable()).isTrue();
    }

    @Test
    void shouldNotEndTheNextTransactionWithADelayedEnd() { // T6, KAFKA-17754
        ProducerIdAndEpoch first = begin();
        ProducerIdAndEpoch second = node.get(node.commit(first));
        node.get(node.write(second, FIRST));

        assertThat(node.get(coordinator.end(ID, first, true, false))).isEqualTo(second);
        assertThat(node.refusal(coordinator.end(ID, first, false, true)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_TXN_STATE);
        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_ONGOING);
    }

    @Test
    void shouldNotCallARetriedCommitUnappliedAfterItsDecisionIsForgotten() { // I32
        ProducerIdAndEpoch first = begin();
        ProducerIdAndEpoch stale = node.get(node.commit(first));
        ProducerIdAndEpoch second = node.init();
        assertThat(node.get(node.commit(first)))
                .as("a repeat does not reveal the new instance's epoch")
                .isEqualTo(stale);

        node.get(node.write(second, FIRST));
        node.get(node.commit(second));

        assertThat(node.refusal(node.commit(first)).getOutcome()).isEqualTo(Outcome.OUTCOME_INDETERMINATE);
    }

    @Test
    void shouldKeepTheEpochOfAV1ProducerAndRefuseAPartitionThatItHasNotAdded() { // T6, T10
        ProducerIdAndEpoch producer = node.init();
        node.get(coordinator.add(ID, producer, List.of(FIRST)));
        node.get(coordinator.admit(ID, producer, FIRST, false));
        assertThat(node.refusal(coordinator.admit(ID, producer, SECOND, false)).getMessage())
                .isEqualTo("partition orders-1 is not part of an open transaction of billing");

        assertThat(node.get(coordinator.end(ID, producer, true, false))).isEqualTo(producer);
        assertThat(node.markers.get(0).getProducerEpoch()).isZero();
        assertThat(node.refusal(coordinator.admit(ID, producer, FIRST, false)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_TXN_STATE);
    }

    @Test
    void shouldLetACommitThatOvertookItsWritesBeRetried() { // T6
        ProducerIdAndEpoch first = begin();
        ProducerIdAndEpoch second = node.get(node.commit(first));

        assertThat(node.refusal(node.commit(second)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS);

        node.get(node.write(second, FIRST));
        assertThat(node.get(node.commit(second)).epoch()).isEqualTo((short) 2);
    }

    @Test
    void shouldRaiseTheEpochForAV2AbortOfNothingAndRefuseSuchACommit() { // T6
        ProducerIdAndEpoch producer = node.init();
        assertThat(node.refusal(node.commit(producer)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_TXN_STATE);

        assertThat(node.get(coordinator.end(ID, producer, false, true)).epoch()).isEqualTo((short) 1);
        assertThat(node.write(producer, FIRST)).isCompletedExceptionally();
    }

    @Test
    void shouldAbortAtTheTimeoutAcrossAFailoverAndLetTheProducerContinue() { // T9
        ProducerIdAndEpoch producer = begin();
        node.advance(TIMEOUT_MILLIS - 1);
        node.failOver();
        assertThat(coordinator.openTransactions()).isEqualTo(1);

        node.advance(1);

        assertThat(coordinator.openTransactions()).isZero();
        assertThat(node.refusal(node.commit(producer)).getMessage())
                .isEqualTo("the transaction of billing was aborted because it was open for longer than its timeout of"
                        + " 10000 ms");
        node.get(node.write(node.get(coordinator.end(ID, producer, false, true)), FIRST));
    }

    @Test
    void shouldKeepTheTimeoutOfATransactionWhoseCommitWasRejected() {
        ProducerIdAndEpoch producer = begin();
        node.commitsWrites = false;
        var commit = node.commit(producer);
        node.log.pending.remove().appending().onRefused("too few replicas");
        node.commitsWrites = true;
        assertThat(node.refusal(commit).getRetriable()).isTrue();

        node.advance(TIMEOUT_MILLIS);

        assertThat(node.describe().getEndCause()).isEqualTo(EndCause.END_CAUSE_TIMEOUT);
    }

    @Test
    void shouldRefuseATimeoutAboveTheMaximum() { // T9
        assertThat(node.refusal(coordinator.init(ID, 3_600_001, null)).getMessage())
                .isEqualTo("the transaction timeout of billing is 3600001 ms, but it must be from 1 to 3600000 ms");
        node.get(coordinator.init(ID, 3_600_000, null));
    }

    @Test
    void shouldLetAnOperatorAbortOnlyBeforeACommitIsDecided() {
        ProducerIdAndEpoch producer = begin();
        node.get(coordinator.abort(ID));
        assertThat(node.refusal(node.commit(producer)).getMessage()).endsWith("aborted by an operator");

        commitWithoutMarkers();
        assertThat(node.refusal(coordinator.abort(ID)).getMessage()).contains("already committed");
    }

    @Test
    void shouldMoveToANewProducerIdWhenTheEpochsAreUsedUp() { // T5, T6
        node.log.store(record(TransactionRecord.newBuilder()
                .setVersion(1)
                .setState(TransactionState.TRANSACTION_STATE_EMPTY)
                .setTimeoutMs(TIMEOUT_MILLIS)
                .setProducer(StoredProducer.newBuilder().setId(7).setEpoch(32766))));
        node.failOver();
        ProducerIdAndEpoch last = new ProducerIdAndEpoch(7, ProducerIdAndEpoch.EPOCH_MAX);
        node.get(node.write(last, FIRST));

        node.commitsMarkers = false;
        ProducerIdAndEpoch next = node.get(node.commit(last));
        assertThat(list(ListTransactionsRequest.newBuilder().addProducerIds(7)))
                .as("the marker of the old producer id is pending")
                .extracting(TransactionDescription::getProducerId)
                .containsExactly(7L);
        node.commitsMarkers = true;
        node.settle();
        assertThat(node.describe().getProducerId()).isEqualTo(100);

        assertThat(next).isEqualTo(new ProducerIdAndEpoch(100, (short) 0));
        assertThat(node.markers)
                .singleElement()
                .matches(marker -> marker.getProducerId() == 7 && marker.getProducerEpoch() == 32767);
        node.failOver();
        assertThat(node.get(coordinator.end(ID, last, true, false))).isEqualTo(next);
    }

    @Test
    void shouldListATransactionAsUnfinishedFromItsFirstCommittedAddUntilItsLastMarker() {
        var unfinished = ListTransactionsRequest.newBuilder()
                .addStates(TransactionState.TRANSACTION_STATE_ONGOING)
                .addStates(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT);
        ProducerIdAndEpoch producer = node.init();
        node.commitsWrites = false;
        var unused = node.write(producer, FIRST);
        assertThat(list(unfinished)).isEmpty();

        node.commitsWrites = true;
        node.settle();
        assertThat(list(unfinished)).hasSize(1);
        node.failOver();
        assertThat(list(unfinished)).hasSize(1);
        node.commitsMarkers = false;
        node.get(node.commit(producer));
        assertThat(list(unfinished))
                .extracting(TransactionDescription::getState)
                .containsExactly(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT);

        node.commitsMarkers = true;
        node.settle();
        assertThat(list(unfinished)).isEmpty();
    }

    private List<TransactionDescription> list(ListTransactionsRequest.Builder request) {
        return node.get(coordinator.list(TestCoordinator.SHARD, request.build(), 10));
    }

    private static ByteBuffer record(TransactionRecord.Builder value) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1000);
        batch.tryAppend(0, ID.getBytes(StandardCharsets.UTF_8), value.build().toByteArray(), List.of());
        return batch.build();
    }

    @Test
    void shouldResendMarkersInItsOwnEpochAfterAFailover() { // T13
        commitWithoutMarkers();

        node.failOver();

        assertThat(node.markers).extracting(Marker::getCoordinatorEpoch).containsExactly(1, 2);
        assertThat(coordinator.pendingMarkers()).isEqualTo(1);
    }

    @Test
    void shouldRetryAMarkerAtTheNewLeaderAndIgnoreTheOldOnesAnswer() { // T12, T13
        commitWithoutMarkers();
        node.leaders.put(FIRST, new MarkerPort.Leader(2, 6));
        node.advance(1000);
        node.advance(1000);

        node.unanswered.remove().answer(null);
        node.unanswered.remove().answer(ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_ENOUGH_REPLICAS, "too few"));
        node.settle();
        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT);

        node.commitsMarkers = true;
        node.advance(1000);
        assertThat(node.markers).extracting(Marker::getLeaderEpoch).containsExactly(5, 6, 6);
        assertThat(coordinator.pendingMarkers()).isZero();
    }

    @Test
    void shouldCompleteATransactionWhoseTopicWasDeleted() { // T13
        ProducerIdAndEpoch producer = begin();
        node.leaders.clear();

        node.get(node.commit(producer));

        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT);
    }

    @Test
    void shouldExpireAnIdleIdButNotOneWithMarkersOutstanding() { // T9
        commitWithoutMarkers();
        node.advance(Duration.ofDays(8).toMillis());
        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT);

        node.commitsMarkers = true;
        node.settle();
        node.advance(1000);
        node.advance(Duration.ofHours(1).toMillis());

        assertThat(node.refusal(coordinator.describe(ID)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_NOT_FOUND);
    }

    @Test
    void shouldKeepAnIdleIdWhenAllClocksJump() { // K7
        node.init();
        node.loop.jumpClock(Duration.ofDays(365).toMillis());
        node.advance(Duration.ofDays(1).toMillis());

        assertThat(node.describe().getState()).isEqualTo(TransactionState.TRANSACTION_STATE_EMPTY);
    }

    @Test
    void shouldReplaceTheLongestIdleIdOfAFullShardAndListTheRestInPages() {
        TransactionSettings usual = TransactionSettings.DEFAULT;
        TestCoordinator small = new TestCoordinator(
                new TransactionSettings(usual.maxTimeout(), usual.idExpiry(), usual.expiryCheck(), 3));
        List<String> others = IntStream.range(0, 1000)
                .mapToObj(number -> "job-%03d".formatted(number))
                .filter(id -> TransactionSettings.TOPIC.shardOf(id) == TestCoordinator.SHARD)
                .limit(3)
                .toList();
        small.get(small.write(small.init(), FIRST));

        others.forEach(id -> small.get(small.coordinator.init(id, TIMEOUT_MILLIS, null)));

        assertThat(page(small, "")).containsExactly(ID, others.get(1));
        assertThat(page(small, others.get(1))).containsExactly(others.get(2));
    }

    @Test
    void shouldRefuseNewIdsWithoutMemoryUntilOneHasBeenIdleForAnHour() {
        StateMemory pool = new StateMemory(1 << 20);
        TestCoordinator full = new TestCoordinator(TransactionSettings.DEFAULT, pool);
        String other = IntStream.range(0, 1000)
                .mapToObj(number -> "job-" + number)
                .filter(id -> TransactionSettings.TOPIC.shardOf(id) == TestCoordinator.SHARD)
                .findFirst()
                .orElseThrow();
        full.init();
        pool.open(StateShare.TRANSACTIONS, "other shards").set(1 << 20);

        var refused = full.coordinator.init(other, TIMEOUT_MILLIS, null);
        full.settle();
        assertThatThrownBy(() -> refused.getNow(null)).hasMessageContaining("memory for transactions is full");
        full.init(); // An existing id passes.

        full.advance(3_600_001);
        full.get(full.coordinator.init(other, TIMEOUT_MILLIS, null));
        assertThat(page(full, "")).containsExactly(other);
    }

    private static List<String> page(TestCoordinator node, String after) {
        ListTransactionsRequest request =
                ListTransactionsRequest.newBuilder().setPageToken(after).build();
        return node.get(node.coordinator.list(TestCoordinator.SHARD, request, 2)).stream()
                .map(TransactionDescription::getTransactionalId)
                .toList();
    }

    /** Returns a new instance whose transaction has written to the first partition. */
    private ProducerIdAndEpoch begin() {
        ProducerIdAndEpoch producer = node.init();
        node.get(node.write(producer, FIRST));
        return producer;
    }

    /** Commits a transaction whose marker stays unanswered. */
    private void commitWithoutMarkers() {
        ProducerIdAndEpoch producer = begin();
        node.commitsMarkers = false;
        node.get(node.commit(producer));
    }
}
