// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static io.varve.replication.TestBatches.transactional;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.AppendResult.Appended;
import io.varve.replication.AppendResult.Rejected;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaderTransactionsTest {
    private static final long NOW = 1_000;
    private static final long LATE = 5_000;
    private static final int EPOCH = 3;
    private static final long ID = 7;
    private static final CoordinatorPosition POSITION = new CoordinatorPosition(4, 100);

    private final MemoryLog log = new MemoryLog();
    private final ArrayDeque<Consumer<CoordinatorCheck.Verdict>> questions = new ArrayDeque<>();
    private final Lead lead = new Lead(
            new ReplicaSettings(1, Durability.FLUSHED, false, 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX),
            0,
            log,
            new SolePort());
    private ProducerStates producers = new ProducerStates();
    private Leader leader = lead(EPOCH);

    @AfterEach
    void stateEqualsAReplayAndEveryChunkIsReleased() { // I36
        lead.stop(RejectReason.NETWORK_EXCEPTION, "the test ends");
        boolean same = producers.sameAs(log.replayed());
        log.close();
        assertThat(same).isTrue();
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldAppendNothingBeforeTheCoordinatorAnswersAndAskOncePerTransaction() { // T10, T11
        List<AppendResult> first = write(0, 0);
        List<AppendResult> second = write(0, 1);
        assertThat(log.chunks).isEmpty();
        assertThat(leader.isWaiting()).isTrue();

        admit(POSITION);
        List<AppendResult> third = write(0, 2);

        assertThat(questions).isEmpty();
        commit();
        assertThat(List.of(offset(first), offset(second), offset(third))).containsExactly(0L, 1L, 2L);
    }

    @Test
    void shouldNotHoldOtherProducers() {
        write(0, 0);
        List<AppendResult> plain = append(TestBatches.idempotent(ID + 1, 0, 0, 1), Append.ANY_OFFSET);
        commit();
        assertThat(offset(plain)).isZero();
    }

    @Test
    void shouldGiveTheBatchesBehindARefusedOneItsRetriableReason() {
        List<AppendResult> first = write(0, 0);
        List<AppendResult> held = write(0, 1);
        refuse(RejectReason.COORDINATOR_NOT_AVAILABLE);
        List<AppendResult> inFlight = write(0, 2);

        assertThat(List.of(reason(first), reason(held), reason(inFlight)))
                .containsOnly(RejectReason.COORDINATOR_NOT_AVAILABLE);
        assertThat(log.chunks).isEmpty();

        write(0, 0);
        write(0, 1);
        admit(POSITION);
        assertThat(log.chunks).hasSize(2);
    }

    @Test
    void shouldAskAgainForANewerEpochBehindARefusedBatch() {
        List<AppendResult> delayed = write(0, 0);
        List<AppendResult> current = write(1, 0);
        refuse(RejectReason.PRODUCER_FENCED);
        admit(POSITION);
        commit();
        assertThat(reason(delayed)).isEqualTo(RejectReason.PRODUCER_FENCED);
        assertThat(offset(current)).isZero();
    }

    @Test
    void shouldTellAFencedProducerSoWhateverItsSequenceIs() { // T10
        List<AppendResult> unknown = write(0, 5);
        refuse(RejectReason.PRODUCER_FENCED);
        marker(0, 4, 101);
        List<AppendResult> newEpoch = write(1, 5);
        refuse(RejectReason.PRODUCER_FENCED);
        assertThat(List.of(reason(unknown), reason(newEpoch))).containsOnly(RejectReason.PRODUCER_FENCED);
    }

    @Test
    void shouldRefuseAnAdmittedBatchWithAWrongSequenceAndStoreTheRightOneBehindIt() { // T10, P40
        List<AppendResult> early = write(0, 1);
        List<AppendResult> first = write(0, 0);
        admit(POSITION);
        admit(POSITION);
        List<AppendResult> gap = write(0, 5);
        commit();
        assertThat(reason(early)).isEqualTo(RejectReason.UNKNOWN_PRODUCER_ID);
        assertThat(offset(first)).isZero();
        assertThat(reason(gap)).isEqualTo(RejectReason.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void shouldStoreARetryOfAHeldBatchOnce() {
        List<AppendResult> original = write(0, 0);
        List<AppendResult> retry = write(0, 0);
        admit(POSITION);
        commit();
        assertThat(log.chunks).hasSize(1);
        assertThat(offset(retry)).isEqualTo(offset(original));
    }

    @Test
    void shouldAcknowledgeADuplicateWithoutAQuestionEvenWhileAnotherBatchIsHeld() {
        open(0, 0);
        marker(0, 4, 101);
        commit();
        write(0, 1);
        assertThat(offset(write(0, 0))).isZero();
        assertThat(questions).hasSize(1);
    }

    @Test
    void shouldAskAgainIfAMarkerWasAppendedMeanwhile() { // T10
        List<AppendResult> batch = write(0, 0);
        marker(0, 4, 101);
        admit(POSITION);
        assertThat(log.chunks).hasSize(1);
        refuse(RejectReason.INVALID_TXN_STATE);
        assertThat(reason(batch)).isEqualTo(RejectReason.INVALID_TXN_STATE);
    }

    @Test
    void shouldAskOnceIfTheMarkerThatArrivesMeanwhileEndsThePreviousTransaction() { // T10
        open(0, 0);
        List<AppendResult> next = write(1, 0);
        marker(1, 4, 101);
        admit(new CoordinatorPosition(4, 102));
        commit();
        assertThat(offset(next)).isEqualTo(2);
    }

    @Test
    void shouldAskAgainAfterAnOperatorsMarker() { // T10, T14
        open(0, 0);
        write(1, 0);
        marker(0, -1, null);
        admit(new CoordinatorPosition(4, 102));
        assertThat(questions).hasSize(1);
    }

    @Test
    void shouldNotTrustACoordinatorOlderThanTheLastMarker() { // T10
        marker(0, 5, 101);
        List<AppendResult> batch = write(0, 0);
        while (!questions.isEmpty()) {
            admit(POSITION);
        }
        assertThat(reason(batch)).isEqualTo(RejectReason.COORDINATOR_NOT_AVAILABLE);
        assertThat(producers.openTransaction(ID)).isNull();
    }

    @Test
    void shouldRejectAHeldBatchAtItsDeadlineAndIgnoreTheLateAnswer() { // T11, I19
        List<AppendResult> batch = write(0, 0);
        leader.tick(LATE);
        admit(POSITION);
        assertThat(reason(batch)).isEqualTo(RejectReason.REQUEST_TIMED_OUT);
        assertThat(log.chunks).isEmpty();
    }

    @Test
    void shouldRejectHeldBatchesWhenTheEpochEnds() { // T11, I19
        List<AppendResult> batch = write(0, 0);
        lead(EPOCH + 1);
        admit(POSITION);
        assertThat(reason(batch)).isEqualTo(RejectReason.NOT_LEADER_OR_FOLLOWER);
        assertThat(log.chunks).isEmpty();
    }

    @Test
    void shouldRefuseOnlyTheBatchIfItsCheckThrows() {
        List<AppendResult> results = new ArrayList<>();
        CoordinatorCheck broken = callback -> {
            throw new IllegalStateException("broken");
        };
        leader.append(
                new Append(
                        transactional(ID, 0, 0, 1),
                        AckLevel.ALL,
                        EPOCH,
                        LATE,
                        results::add,
                        false,
                        broken,
                        Append.ANY_OFFSET),
                NOW,
                0);
        assertThat(reason(results)).isEqualTo(RejectReason.UNKNOWN_SERVER_ERROR);
    }

    @Test
    void shouldContinueSequencesAfterAMarkerOfTheSameEpochAndRestartThemAfterAHigherOne() { // T17
        open(0, 0);
        marker(0, 4, 101);
        open(0, 1);
        marker(1, 4, 103);
        assertThat(reason(write(0, 2))).isEqualTo(RejectReason.INVALID_PRODUCER_EPOCH);
        assertThat(reason(open(1, 2))).isEqualTo(RejectReason.OUT_OF_ORDER_SEQUENCE_NUMBER);
        open(1, 0);
        assertThat(log.chunks).hasSize(5);
    }

    @Test
    void shouldLetAProducerResumeItsSequenceWhereOnlyItsMarkerIsKnown() { // P40
        marker(0, 4, 99);
        assertThat(reason(open(0, 40))).isEqualTo(RejectReason.UNKNOWN_PRODUCER_ID);
        leader.append(
                new Append(
                        transactional(ID, 0, 40, 1),
                        AckLevel.ALL,
                        EPOCH,
                        LATE,
                        result -> {},
                        true,
                        questions::add,
                        Append.ANY_OFFSET),
                NOW,
                0);
        admit(POSITION);
        assertThat(log.chunks).hasSize(2);
    }

    @Test
    void shouldRefuseAPlainBatchWhileItsProducerHasAnOpenTransaction() { // T4
        open(0, 0);
        assertThat(reason(append(TestBatches.idempotent(ID, 0, 1, 1), Append.ANY_OFFSET)))
                .isEqualTo(RejectReason.INVALID_TXN_STATE);
    }

    @Test
    void shouldNotJoinANewEpochToATransactionThatHasNoMarker() { // I31
        open(0, 0);
        List<AppendResult> next = write(1, 0);
        admit(POSITION);
        assertThat(reason(next)).isEqualTo(RejectReason.CONCURRENT_TRANSACTIONS);
    }

    @Test
    void shouldRefuseMarkersOfOlderCoordinatorsProducersAndLeaders() { // T12
        marker(2, 4, 10);
        assertThat(reason(marker(2, 3, 11))).isEqualTo(RejectReason.TRANSACTION_COORDINATOR_FENCED);
        assertThat(reason(marker(1, 4, 11))).isEqualTo(RejectReason.INVALID_PRODUCER_EPOCH);
        lead(EPOCH + 1);
        assertThat(reason(marker(2, 4, 11))).isEqualTo(RejectReason.FENCED_LEADER_EPOCH);
        assertThat(log.chunks).hasSize(1);
    }

    @Test
    void shouldNotLetADelayedMarkerEndTheNextTransaction() { // T12
        open(0, 0);
        assertThat(reason(marker(0, 4, 99))).isEqualTo(RejectReason.TRANSACTION_COORDINATOR_FENCED);
        assertThat(producers.openTransaction(ID)).isNotNull();
        marker(0, 4, 100);
        assertThat(producers.openTransaction(ID)).isNull();
    }

    @Test
    void shouldAppendAMarkerDespiteBackpressure() { // T13
        log.extraStagedBytes = ReplicaSettings.DEFAULT_STAGED_BYTES_MAX;
        List<AppendResult> marker = marker(0, 4, 10);
        commit();
        assertThat(offset(marker)).isZero();
    }

    @Test
    void shouldAbortForAnOperatorOnlyTheTransactionThatIsNamed() { // T14
        assertThat(reason(marker(1, -1, null))).isEqualTo(RejectReason.INVALID_TXN_STATE);
        open(1, 0);
        assertThat(reason(marker(2, -1, null))).isEqualTo(RejectReason.INVALID_PRODUCER_EPOCH);
        marker(1, -1, null);
        assertThat(producers.openTransaction(ID)).isNull();
    }

    @Test
    void shouldStageACoordinatorsBatchesAllOrNoneWithoutSequencesOrQuestions() { // T21
        log.extraStagedBytes = ReplicaSettings.DEFAULT_STAGED_BYTES_MAX;
        assertThat(appendAll()).hasSize(3).allMatch(Rejected.class::isInstance);
        assertThat(log.chunks).isEmpty();

        log.extraStagedBytes--; // The first batch reaches the limit.
        List<AppendResult> results = appendAll();
        commit();
        assertThat(results).hasSize(3).allMatch(Appended.class::isInstance);
        assertThat(producers.openTransaction(ID).firstOffset()).isEqualTo(1);
    }

    @Test
    void shouldRefuseANewProducerButNotACoordinatorWhenMemoryIsFull() { // P57
        producers.chargeTo(ProducerMemory.of(new StateMemory(0), ProducerMemory.DEFAULT_MIN_IDLE), "t", false);
        List<AppendResult> ofClient = append(TestBatches.idempotent(ID + 1, 0, 0, 1), Append.ANY_OFFSET);
        List<AppendResult> ofCoordinator = new ArrayList<>();
        leader.append(new Append(transactional(ID, 0, -1, 1), AckLevel.ALL, EPOCH, LATE, ofCoordinator::add), NOW, 0);
        commit();

        assertThat(reason(ofClient)).isEqualTo(RejectReason.THROTTLING_QUOTA_EXCEEDED);
        assertThat(offset(ofCoordinator)).isZero();
    }

    @Test
    void shouldAppendConditionallyOnlyAtTheEndWhereMarkersCount() { // T25
        marker(0, 4, 10);
        commit();
        assertThat(append(TestBatches.of(1), 0)).containsExactly(conflict(RejectReason.OFFSET_MISMATCH, 0, 1));
        assertThat(append(TestBatches.of(1), 2)).containsExactly(conflict(RejectReason.OFFSET_OUT_OF_RANGE, 2, 1));
        List<AppendResult> fitting = append(TestBatches.of(1), 1);
        commit();
        assertThat(offset(fitting)).isEqualTo(1);
    }

    @Test
    void shouldAcknowledgeARetriedConditionalAppendAsADuplicate() { // T25
        append(TestBatches.idempotent(ID, 0, 0, 1), 0);
        commit();
        assertThat(offset(append(TestBatches.idempotent(ID, 0, 0, 1), 0))).isZero();
    }

    @Test
    void shouldReportAMismatchOnlyOnceItIsCommittedAndLeaveTheSequenceUnused() { // T28
        append(TestBatches.of(1), Append.ANY_OFFSET);
        List<AppendResult> late = append(TestBatches.idempotent(ID, 0, 0, 1), 0);
        assertThat(late).isEmpty();
        commit();
        assertThat(late).containsExactly(conflict(RejectReason.OFFSET_MISMATCH, 0, 1));
        append(TestBatches.idempotent(ID, 0, 0, 1), 1);
        assertThat(log.chunks).hasSize(2);
    }

    @Test
    void shouldNotReportAMismatchThatWasNeverCommitted() { // T28
        append(TestBatches.of(1), Append.ANY_OFFSET);
        List<AppendResult> late = append(TestBatches.of(1), 0);
        lead(EPOCH + 1);
        assertThat(reason(late)).isEqualTo(RejectReason.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void shouldRefuseAConditionInATransactionOrWithoutAcksAll() {
        assertThat(reason(append(transactional(ID, 0, 0, 1), 0))).isEqualTo(RejectReason.INVALID_REQUEST);
        List<AppendResult> results = new ArrayList<>();
        leader.append(
                new Append(TestBatches.of(1), AckLevel.LEADER, EPOCH, LATE, results::add, false, null, 0), NOW, 0);
        assertThat(reason(results)).isEqualTo(RejectReason.INVALID_REQUIRED_ACKS);
    }

    private static Rejected conflict(RejectReason reason, long expected, long end) {
        String message =
                "partition t-0: the append expects the end offset " + expected + ", but the log ends at " + end;
        return new Rejected(reason, message, AppendResult.NO_TIME, end);
    }

    private Leader lead(int leaderEpoch) {
        producers = log.replayed();
        leader = lead.on(Lead.state(leaderEpoch, leaderEpoch, List.of(1), 1), Lead.NOBODY, producers, 0);
        return leader;
    }

    private List<AppendResult> write(int producerEpoch, int sequence) {
        return append(transactional(ID, producerEpoch, sequence, 1), Append.ANY_OFFSET);
    }

    private List<AppendResult> open(int producerEpoch, int sequence) {
        List<AppendResult> results = write(producerEpoch, sequence);
        admit(POSITION);
        return results;
    }

    private List<AppendResult> append(Chunk chunk, long expectedEndOffset) {
        List<AppendResult> results = new ArrayList<>();
        CoordinatorCheck check = chunk.isTransactional() ? questions::add : null;
        leader.append(
                new Append(chunk, AckLevel.ALL, Append.ANY_EPOCH, LATE, results::add, false, check, expectedEndOffset),
                NOW,
                0);
        return results;
    }

    private List<AppendResult> appendAll() {
        List<AppendResult> results = new ArrayList<>();
        List<Append> appends = Stream.of(TestBatches.of(1), transactional(ID, 0, -1, 1), transactional(ID, 0, -1, 1))
                .map(chunk -> new Append(chunk, AckLevel.ALL, EPOCH, LATE, results::add))
                .toList();
        leader.appendAll(appends, NOW, 0);
        return results;
    }

    /** An abort marker, which is an operator's if it has no offset of a decision. */
    private List<AppendResult> marker(int producerEpoch, int coordinatorEpoch, @Nullable Integer decisionOffset) {
        List<AppendResult> results = new ArrayList<>();
        Chunk chunk = TestBatches.marker(ID, producerEpoch, false, coordinatorEpoch);
        CoordinatorPosition decision =
                decisionOffset == null ? null : new CoordinatorPosition(coordinatorEpoch, decisionOffset);
        leader.appendMarker(new Append(chunk, AckLevel.ALL, EPOCH, LATE, results::add), decision, NOW, 0);
        return results;
    }

    private void admit(CoordinatorPosition position) {
        questions.remove().accept(new CoordinatorCheck.Admitted(position));
    }

    private void refuse(RejectReason reason) {
        questions.remove().accept(new CoordinatorCheck.Refused(reason, "refused"));
    }

    private void commit() {
        leader.logProgressed(log.stagedEndOffset(), log.stagedEndOffset());
    }

    private static long offset(List<AppendResult> results) {
        assertThat(results).singleElement().isInstanceOf(Appended.class);
        return ((Appended) results.get(0)).baseOffset();
    }

    private static RejectReason reason(List<AppendResult> results) {
        assertThat(results).singleElement().isInstanceOf(Rejected.class);
        return ((Rejected) results.get(0)).reason();
    }
}
