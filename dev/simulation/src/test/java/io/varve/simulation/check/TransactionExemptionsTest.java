// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.StoredDecision;
import io.varve.proto.coordinator.v1.StoredPartitions;
import io.varve.proto.coordinator.v1.StoredProducer;
import io.varve.proto.coordinator.v1.TransactionRecord;
import io.varve.proto.v1.TransactionState;
import io.varve.record.TransactionMarker;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each test shows an anomaly that a permitted loss excuses, and then the same anomaly in work that the loss did not affect. */
class TransactionExemptionsTest {
    private final LossyLogs logs = new LossyLogs();
    private final TransactionChecks events = new TransactionChecks(logs.evidence);
    private final List<Invariant> invariants = events.after(List.of());
    private ProducerIdAndEpoch producer = new ProducerIdAndEpoch(7, (short) 0);

    @Test
    void shouldExcuseAWrongMarkerOnlyIfTheRightOneWasLost() {
        commit(begin());
        marker(true);
        lose(logs.data, 1);
        marker(false);
        assertThat(logs.fired()).isEmpty();

        commit(begin());
        marker(false);

        assertThat(logs.fired()).containsExactly("I31");
        assertThat(logs.evidence.transactions.counts())
                .containsEntry("transactions exempted", 1L)
                .containsEntry("transactions checked", 1L);
    }

    @Test
    void shouldRequireTheMarkersOfLaterTransactions() {
        commit(begin());
        marker(true);
        lose(logs.data, 1);
        assertThat(events.missing()).isEmpty();

        commit(begin());

        assertThat(events.missing()).extracting(Violation::invariant).containsExactly("L10");
    }

    @Test
    void shouldCheckTheNextProducerIdAfterACoordinatorsLoss() {
        commit(begin());
        lose(logs.shard, 1);
        marker(false);
        assertThat(logs.fired()).isEmpty();

        producer = new ProducerIdAndEpoch(8, (short) 0);
        commit(begin());
        marker(false);

        assertThat(logs.fired()).containsExactly("I31");
    }

    @Test
    void shouldLetOnlyTheFirstCommitAfterALossRepeatItsInput() {
        transformTheSameInput();
        lose(logs.shard, 1);
        producer = new ProducerIdAndEpoch(8, (short) 0);
        transformTheSameInput();
        assertThat(logs.fired()).isEmpty();

        transformTheSameInput();

        assertThat(logs.fired()).containsExactly("I37");
    }

    @Test
    void shouldCheckAConditionalAppendThatIsSentAfterALoss() {
        long lost = appendConditionally();
        lose(logs.data, 0);
        events.conditionRefused(logs.data.id, lost);
        assertThat(logs.fired()).isEmpty();

        events.conditionRefused(logs.data.id, appendConditionally());

        assertThat(logs.fired()).containsExactly("I38");
    }

    private long appendConditionally() {
        long batchId = logs.nextBatchId;
        events.expects(batchId, 0);
        store(logs.data);
        return batchId;
    }

    private void transformTheSameInput() {
        int transaction = begin();
        events.transforms(transaction, logs.data.id, 0, 5);
        commit(transaction);
    }

    /** Begins a transaction in the producer's next epoch, and writes one batch. */
    private int begin() {
        producer = new ProducerIdAndEpoch(producer.id(), (short) (producer.epoch() + 1));
        int transaction = events.begins("billing", producer, true);
        record(TransactionRecord.newBuilder()
                .setState(TransactionState.TRANSACTION_STATE_ONGOING)
                .addPartitions(StoredPartitions.newBuilder()
                        .setTopicId(Uuids.toBytes(logs.data.id.topicId()))
                        .addPartitions(0)));
        events.writes(transaction, logs.nextBatchId);
        store(logs.data);
        return transaction;
    }

    private void commit(int transaction) {
        events.commits(transaction);
        record(TransactionRecord.newBuilder()
                .setState(TransactionState.TRANSACTION_STATE_PREPARE_COMMIT)
                .setDecision(
                        StoredDecision.newBuilder().setWriter(storedProducer()).setCommit(true)));
    }

    private StoredProducer.Builder storedProducer() {
        return StoredProducer.newBuilder().setId(producer.id()).setEpoch(producer.epoch());
    }

    private void record(TransactionRecord.Builder record) {
        byte[] value = record.setProducer(storedProducer()).build().toByteArray();
        events.stagedByCoordinator(logs.nextBatchId, LossyLogs.batchOf(new byte[1], value));
        store(logs.shard);
    }

    private void marker(boolean commit) {
        events.staged(logs.nextBatchId, new TransactionMarker(producer.id(), producer.epoch(), commit, 1).encode(0));
        store(logs.data);
    }

    private void store(PartitionTruth partition) {
        int index = logs.commit(partition);
        invariants.forEach(one -> one.advanced(partition.replica(1), logs.cluster.replica(1), index));
    }

    private void lose(PartitionTruth partition, int fromOffset) {
        logs.lose(partition, fromOffset);
        invariants.forEach(one -> one.forgiven(partition));
        invariants.forEach(one -> one.committed(logs.cluster.image));
    }
}
