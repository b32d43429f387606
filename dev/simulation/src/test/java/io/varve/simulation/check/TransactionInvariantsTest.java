// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static io.varve.simulation.check.FakeCluster.LOG;
import static io.varve.simulation.check.FakeCluster.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.StoredDecision;
import io.varve.proto.coordinator.v1.StoredPartitions;
import io.varve.proto.coordinator.v1.StoredProducer;
import io.varve.proto.coordinator.v1.TransactionRecord;
import io.varve.proto.v1.TransactionState;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Each invariant of transactions fires on a hand-made history. Most histories are anomalies from Jepsen's reports on Redpanda 21.10.1, Bufstream 0.1.0
 * and Kafka. One partition serves both as the coordinator's log and as the data partition.
 */
class TransactionInvariantsTest {
    private static final String ID = "billing";
    private static final ProducerIdAndEpoch FIRST = new ProducerIdAndEpoch(7, (short) 0);
    private static final ProducerIdAndEpoch SECOND = new ProducerIdAndEpoch(7, (short) 1);

    private final FakeCluster cluster = FakeCluster.healthy();
    private final TransactionEvents events = cluster.checker.transactions();
    private long nextBatchId = 1;
    private long nextValue;

    @Test
    void shouldAcceptACommitAndAnAbortThatAllObserversAgreeOn() {
        int committed = open(FIRST, true);
        BatchSeen kept = write(committed);
        commit(committed, FIRST);
        marker(true);
        events.commitAnswered(committed, true);
        BatchSeen dropped = write(open(SECOND, true));
        decide(SECOND, false);
        marker(false);

        events.read(LOG, 1, kept.baseOffset() + 1, kept.endOffset(), List.of(kept));
        events.read(LOG, 1, dropped.baseOffset(), dropped.endOffset(), List.of());
        events.stableSeen(LOG, 1, end());

        assertThat(cluster.fired()).isEmpty();
        assertThat(cluster.checker.unhealed()).isEmpty();
    }

    @Test
    void shouldSeeDuplicatesAfterRetries() {
        Sending sending = new Sending(1, 0, RECORDS, AckLevel.ALL, 7, (short) 0, 0, false);
        store(cluster.send(sending));
        store(cluster.send(sending));
        assertThat(cluster.fired()).contains("I16");
    }

    @Test
    void shouldSeeTwoRecordsAtOneOffset() {
        BatchSeen stored = store(cluster.send(AckLevel.ALL));
        events.read(LOG, 1, 0, RECORDS, List.of(new BatchSeen(0, RECORDS, 1, stored.batchId() + 1)));
        assertThat(cluster.fired()).containsExactly("I33");
    }

    @Test
    void shouldSeeAnAbortedRead() {
        BatchSeen batch = write(open(FIRST, true));
        decide(FIRST, false);
        marker(false);
        events.read(LOG, 1, batch.baseOffset(), batch.endOffset(), List.of(batch));
        assertThat(cluster.fired()).containsExactly("I33");
    }

    /** Two transactions can read each other's writes only if one of them reads an undecided write. */
    @Test
    void shouldSeeTheUndecidedReadThatCircularInformationFlowNeeds() {
        BatchSeen batch = write(open(FIRST, true));
        events.read(LOG, 1, batch.baseOffset(), batch.endOffset(), List.of(batch));
        assertThat(cluster.fired()).containsExactly("I33");
    }

    @Test
    void shouldSeeFilteringThatHidesLaterRecordsFromASmallFetch() {
        BatchSeen aborted = write(open(FIRST, true));
        BatchSeen plain = store(cluster.send(AckLevel.ALL));
        decide(FIRST, false);
        marker(false);
        events.read(LOG, 1, aborted.baseOffset(), plain.endOffset(), List.of());
        assertThat(cluster.fired()).containsExactly("I33");
    }

    @Test
    void shouldSeeAPollThatGoesBack() {
        BatchSeen first = store(cluster.send(AckLevel.ALL));
        BatchSeen second = store(cluster.send(AckLevel.ALL));
        events.read(LOG, 1, second.baseOffset(), second.endOffset(), List.of(first, second));
        assertThat(cluster.fired()).containsExactly("I33");
    }

    @Test
    void shouldSeeARefusedCommitThatTookEffect() {
        int transaction = open(FIRST, true);
        commit(transaction, FIRST);
        events.commitAnswered(transaction, false);
        assertThat(cluster.fired()).containsExactly("I32");
    }

    @Test
    void shouldSeeARefusedCommitThatTakesEffectLater() {
        int transaction = open(FIRST, true);
        events.commits(transaction);
        events.commitAnswered(transaction, false);
        decide(FIRST, true);
        assertThat(cluster.fired()).containsExactly("I32");
    }

    @Test
    void shouldSeeACommitThatWasTakenForAnAbort() {
        int transaction = open(FIRST, true);
        events.commits(transaction);
        decide(FIRST, false);
        events.commitAnswered(transaction, true);
        assertThat(cluster.fired()).containsExactly("I32");
    }

    @Test
    void shouldSeeADelayedCommitThatEndsTheNextTransaction() {
        commit(open(FIRST, false), FIRST);
        open(FIRST, false);
        decide(FIRST, true);
        assertThat(cluster.fired()).containsExactly("I32");
    }

    @Test
    void shouldSeeATornTransaction() {
        int transaction = open(FIRST, true);
        write(transaction);
        commit(transaction, FIRST);
        marker(true);
        write(transaction);
        marker(false);
        assertThat(cluster.fired()).containsExactly("I31");
    }

    @Test
    void shouldSeeAMarkerBeforeTheDecision() {
        write(open(FIRST, true));
        marker(true);
        assertThat(cluster.fired()).containsExactly("I31");
    }

    @Test
    void shouldSeeAWriteThatNoCoordinatorWillEnd() {
        write(events.begins(ID, FIRST, true));
        assertThat(cluster.fired()).containsExactly("I31");
    }

    @Test
    void shouldSeeCommittedWritesLostAtAChangeOfLeader() {
        int transaction = open(FIRST, true);
        BatchSeen batch = write(transaction);
        commit(transaction, FIRST);
        marker(true);
        cluster.restart(2, Stop.POWER_LOSS, batch.baseOffset());
        cluster.metadata(2, 2, List.of(2, 3), List.of(), 0);
        cluster.lead(2, 2);
        assertThat(cluster.fired()).contains("I4");
    }

    @Test
    void shouldSeeOffsetZeroReportedForAFailedWrite() {
        store(cluster.send(AckLevel.ALL));
        Sending failed = new Sending(2, 0, RECORDS, AckLevel.ALL, 7, (short) 0, 0, false);
        cluster.checker.acked(LOG, cluster.send(failed), failed, 0);
        assertThat(cluster.fired()).containsExactly("I1");
    }

    @Test
    void shouldExemptAReopenedTransactionOnlyIfAV1RequestHadNoAnswer() {
        int delayed = open(FIRST, false);
        events.leftUnanswered(delayed);
        commit(delayed, FIRST);
        ongoing(FIRST);
        assertThat(cluster.fired()).isEmpty();

        int v2 = open(SECOND, true);
        events.leftUnanswered(v2);
        commit(v2, SECOND);
        ongoing(SECOND);
        assertThat(cluster.fired()).containsExactly("I31");
    }

    @Test
    void shouldSeeAnLsoThatFalls() {
        events.stableServed(LOG, 1, 4);
        events.stableServed(LOG, 2, 2);
        assertThat(cluster.fired()).containsExactly("I34");
    }

    @Test
    void shouldSeeAnLsoAboveAnUndecidedWrite() {
        BatchSeen batch = write(open(FIRST, true));
        events.stableSeen(LOG, 1, batch.baseOffset());
        assertThat(cluster.fired()).isEmpty();
        events.stableSeen(LOG, 1, batch.endOffset());
        assertThat(cluster.fired()).containsExactly("I34");
    }

    @Test
    void shouldSeeAZombieWriteAndCommit() {
        int zombie = open(FIRST, true);
        events.initialized(SECOND);
        write(zombie);
        commit(zombie, FIRST);
        assertThat(cluster.fired()).containsExactly("I35", "I35");
    }

    @Test
    void shouldSeeATransformerThatDoesNotRewindAfterAnAbort() {
        events.transforms(open(FIRST, true), LOG, 0, 5);
        decide(FIRST, false);
        int next = open(SECOND, true);
        events.transforms(next, LOG, 5, 9);
        commit(next, SECOND);
        assertThat(cluster.fired()).containsExactly("I37");
    }

    @Test
    void shouldSeeInputThatIsTransformedTwice() {
        for (ProducerIdAndEpoch producer : List.of(FIRST, SECOND)) {
            int transaction = open(producer, true);
            events.transforms(transaction, LOG, 0, 5);
            commit(transaction, producer);
        }
        assertThat(cluster.fired()).containsExactly("I37");
    }

    @Test
    void shouldSeeAConditionalBatchAtAnotherOffset() {
        long batchId = cluster.send(AckLevel.ALL);
        events.expects(batchId, RECORDS);
        store(batchId);
        assertThat(cluster.fired()).containsExactly("I38");
    }

    @Test
    void shouldSeeARefusedConditionalBatchThatIsStored() {
        long batchId = cluster.send(AckLevel.ALL);
        events.expects(batchId, 0);
        events.conditionRefused(LOG, batchId);
        store(batchId);
        assertThat(cluster.fired()).containsExactly("I38");
    }

    @Test
    void shouldSeeATransactionThatNeverEnds() {
        open(FIRST, true);
        events.faultsEnded();
        events.deadlinePassed();
        assertThat(cluster.fired()).containsExactly("L10");
    }

    @Test
    void shouldSeeAStaleLsoThatStallsConsumers() {
        int transaction = open(FIRST, true);
        BatchSeen batch = write(transaction);
        commit(transaction, FIRST);
        marker(true);
        cluster.replica(1).firstUnstableOffset = batch.baseOffset();
        assertThat(cluster.checker.unhealed()).extracting(Violation::invariant).containsExactly("L10");
    }

    @Test
    void shouldSeeAProducerThatIsStuckInInitProducerId() {
        events.expectsProgress(ID);
        events.faultsEnded();
        assertThat(cluster.checker.unhealed()).extracting(Violation::invariant).containsExactly("L10");
    }

    @Test
    void shouldSeeAnOffsetThatStaysUnstable() {
        events.offsetFetched(ID, false);
        assertThat(cluster.checker.unhealed()).extracting(Violation::invariant).containsExactly("L10");
        events.offsetFetched(ID, true);
        assertThat(cluster.checker.unhealed()).isEmpty();
    }

    private int open(ProducerIdAndEpoch producer, boolean v2) {
        int transaction = events.begins(ID, producer, v2);
        ongoing(producer);
        return transaction;
    }

    private void ongoing(ProducerIdAndEpoch producer) {
        record(TransactionRecord.newBuilder()
                .setState(TransactionState.TRANSACTION_STATE_ONGOING)
                .setProducer(stored(producer))
                .addPartitions(StoredPartitions.newBuilder()
                        .setTopicId(Uuids.toBytes(LOG.topicId()))
                        .addPartitions(LOG.partition())));
    }

    private void commit(int transaction, ProducerIdAndEpoch producer) {
        events.commits(transaction);
        decide(producer, true);
    }

    private void decide(ProducerIdAndEpoch producer, boolean commit) {
        record(TransactionRecord.newBuilder()
                .setState(
                        commit
                                ? TransactionState.TRANSACTION_STATE_PREPARE_COMMIT
                                : TransactionState.TRANSACTION_STATE_PREPARE_ABORT)
                .setDecision(
                        StoredDecision.newBuilder().setWriter(stored(producer)).setCommit(commit)));
    }

    private static StoredProducer.Builder stored(ProducerIdAndEpoch producer) {
        return StoredProducer.newBuilder().setId(producer.id()).setEpoch(producer.epoch());
    }

    private void record(TransactionRecord.Builder record) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        batch.tryAppend(0, null, record.build().toByteArray(), List.of());
        events.stagedByCoordinator(nextBatchId, batch.build());
        store(nextBatchId++);
    }

    private BatchSeen write(int transaction) {
        Sending sending = new Sending(2, nextValue += RECORDS, RECORDS, AckLevel.ALL, -1, (short) -1, -1, false);
        long batchId = cluster.send(sending);
        events.writes(transaction, batchId);
        BatchSeen batch = store(batchId);
        cluster.checker.acked(LOG, batchId, sending, batch.baseOffset());
        return batch;
    }

    private void marker(boolean commit) {
        events.staged(nextBatchId, new TransactionMarker(FIRST.id(), FIRST.epoch(), commit, 1).encode(0));
        store(nextBatchId++);
    }

    private BatchSeen store(long batchId) {
        long base = end();
        cluster.replicas.keySet().forEach(node -> cluster.append(node, 1, batchId));
        cluster.replicas.keySet().forEach(node -> cluster.highWatermark(node, end()));
        return new BatchSeen(base, end(), 1, batchId);
    }

    private long end() {
        return cluster.replica(1).staged;
    }
}
