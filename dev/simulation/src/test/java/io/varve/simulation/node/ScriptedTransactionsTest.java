// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static io.varve.simulation.node.ScriptedCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.Marker;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.Partition;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.Sending;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import io.varve.simulation.client.NodeErrors;
import io.varve.simulation.client.TransactionRequest;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Schedules that produced anomalies in other systems, on a whole simulated cluster. Each assertion names the rule that prevents its anomaly. */
@Tag("slow")
class ScriptedTransactionsTest {
    private static final String COORDINATOR = TransactionSettings.TOPIC.name();
    private static final String OFFSETS = GroupCoordinator.TOPIC;
    private static final String ID = ScriptedCluster.key(TransactionSettings.TOPIC, "billing-");
    private static final String OTHER_ID = ScriptedCluster.key(TransactionSettings.TOPIC, "shipping-");
    private static final String GROUP = ScriptedCluster.key(GroupSettings.TOPIC, "billing-");
    private static final int TIMEOUT_MILLIS = 4_000;
    private static final int SETTLE_MILLIS = 200;
    private static final long APPEND_TIMEOUT_NANOS = 10_000_000_000L;

    private ScriptedCluster cluster = new ScriptedCluster();
    private LogId orders = cluster.log(TOPIC);
    private long nextValue;

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** KAFKA-17754. */
    @Test
    void shouldNotEndTheNextTransactionWithADelayedV2Commit() {
        Transaction first = new Transaction(init(), true);
        long kept = first.write(0);
        Transaction second = new Transaction(identity(first.end(true)), true);
        second.write(0);

        cluster.call(COORDINATOR, new TransactionRequest.End(ID, first.producer, true, true));
        second.end(false);

        assertThat(readCommitted()).as("T6: the visible offsets").containsExactly(kept);
    }

    @Test
    void shouldNotEndTheNextV1TransactionWithADelayedMarker() {
        ProducerIdAndEpoch producer = init();
        Transaction first = new Transaction(producer, false);
        long kept = first.write(0);
        first.end(true);
        Transaction second = new Transaction(producer, false);
        second.write(1);

        sendFirstCommitMarker(producer, cluster.partition(COORDINATOR).leaderEpoch());
        second.end(false);

        assertThat(readCommitted()).as("T12: the visible offsets").containsExactly(kept);
    }

    @Test
    void shouldNotEndTheNextV1TransactionWithADeposedCoordinatorsMarker() {
        ProducerIdAndEpoch producer = init();
        int deposedEpoch = cluster.partition(COORDINATOR).leaderEpoch();
        Transaction first = new Transaction(producer, false);
        long kept = first.write(0);
        cluster.changeLeader(COORDINATOR);
        first.end(true);
        Transaction second = new Transaction(producer, false);
        second.write(1);
        cluster.changeLeader(TOPIC); // The new leader does not know where the transaction was admitted.

        sendFirstCommitMarker(producer, deposedEpoch);
        second.end(false);

        assertThat(readCommitted()).as("T12: the visible offsets").containsExactly(kept);
    }

    @Test
    void shouldGiveNoFinalRefusalFromACoordinatorThatIsCutOff() {
        Transaction zombie = new Transaction(init(), true);
        init();
        cluster.cutOff(cluster.partition(COORDINATOR).leader());

        List<ClientAnswer> answers =
                cluster.send(COORDINATOR, new TransactionRequest.End(ID, zombie.producer, true, true));
        cluster.run(SETTLE_MILLIS);

        assertThat(answers).as("T3: the answers").isEmpty();
    }

    @Test
    void shouldRefuseAPlainBatchOfAProducerWithAnOpenTransaction() {
        Transaction transaction = new Transaction(init(), true);
        transaction.write(0);

        ClientAnswer answer = cluster.call(TOPIC, produce(batch(transaction.producer, 1, false)));

        assertThat(reason(answer)).as("T4: the plain batch").isEqualTo("INVALID_TXN_STATE");
    }

    @Test
    void shouldRefuseAnOperatorsAbortThatNamesAnEarlierTransaction() {
        Transaction first = new Transaction(init(), true);
        first.write(0);
        long open = new Transaction(identity(first.end(true)), true).write(0);

        Partition partition = cluster.leader(TOPIC).partition();
        long deadline = cluster.leaderNanos(TOPIC) + APPEND_TIMEOUT_NANOS;
        List<ClientAnswer> answers = new ArrayList<>();
        partition.abortOpenTransaction(
                first.producer.id(), first.producer.epoch(), deadline, result -> answers.add(NodeErrors.of(result)));

        assertThat(reason(cluster.await(answers))).as("T14: the abort").isEqualTo("INVALID_PRODUCER_EPOCH");
        assertThat(lastStableOffset()).isEqualTo(open);
    }

    @Test
    void shouldNotLetALateV1BatchOpenATransactionThatNeverEnds() {
        Transaction transaction = new Transaction(init(), false);
        transaction.end(false);
        cluster.run(SETTLE_MILLIS);

        assertThat(reason(transaction.tryWrite(0))).as("T10: the late batch").isEqualTo("INVALID_TXN_STATE");
    }

    /** Redpanda refused such a commit with INVALID_TXN_STATE, although it had taken effect. */
    @Test
    void shouldAcknowledgeARepeatedCommitUnderANewCoordinator() {
        Transaction transaction = new Transaction(init(), true);
        long kept = transaction.write(0);
        ClientAnswer first = transaction.end(true);
        cluster.changeLeader(COORDINATOR);

        assertThat(transaction.end(true)).as("T6: the repeated commit").isEqualTo(first);
        assertThat(readCommitted()).as("I33: the visible offsets").containsExactly(kept);
    }

    @Test
    void shouldFenceAZombieAndAbortItsTransaction() {
        Transaction zombie = new Transaction(init(), true);
        zombie.write(0);
        init();

        assertThat(lastStableOffset()).as("T5: the LSO when Init is answered").isEqualTo(2);
        assertThat(reason(zombie.tryWrite(1))).as("I35: the zombie's write").isNotEmpty();
        assertThat(reason(zombie.end(true))).as("T5: the zombie's commit").isEqualTo("PRODUCER_FENCED");
        assertThat(reason(cluster.call(COORDINATOR, new TransactionRequest.Init(ID, TIMEOUT_MILLIS, zombie.producer))))
                .as("T5: the zombie's Init")
                .isEqualTo("PRODUCER_FENCED");
        assertThat(readCommitted()).as("I33: the visible offsets").isEmpty();
    }

    @Test
    void shouldNotAnswerAnInitWhileAnAbortMarkerIsUncommitted() {
        new Transaction(init(), true).write(0);
        cluster.stallCommits(TOPIC, COORDINATOR);

        var answers = cluster.send(COORDINATOR, new TransactionRequest.Init(ID, TIMEOUT_MILLIS, null));
        cluster.run(SETTLE_MILLIS);

        assertThat(answers).as("T5: the answers before the marker is committed").isEmpty();
    }

    @Test
    void shouldAbortAnAbandonedTransactionUnderANewCoordinator() {
        new Transaction(init(), true).write(0);
        cluster.changeLeader(COORDINATOR);
        assertThat(lastStableOffset()).as("T15: the LSO before the timeout").isZero();

        cluster.run(TIMEOUT_MILLIS);

        assertThat(lastStableOffset()).as("T9: the LSO after the timeout").isEqualTo(2);
    }

    @Test
    void shouldHideAbortedRecordsFromSmallFetchesUnderANewLeader() {
        Transaction aborted = new Transaction(init(), true);
        aborted.write(0);
        aborted.write(1);
        Transaction committed = new Transaction(identity(aborted.end(false)), true);
        long kept = committed.write(0);
        cluster.changeLeader(TOPIC);
        assertThat(lastStableOffset()).as("T17: the new leader's LSO").isEqualTo(kept);

        committed.end(true);

        assertThat(readCommitted()).as("T16: the visible offsets").containsExactly(kept);
    }

    @Test
    void shouldStoreARetriedBatchOnceUnderANewLeader() {
        Transaction transaction = new Transaction(init(), true);
        ByteBuffer batch = batch(transaction.producer, 0, true);
        ClientAnswer first = transaction.send(batch);
        cluster.changeLeader(TOPIC);

        assertThat(transaction.send(batch)).as("I16: the retry").isEqualTo(first);
    }

    /** In Redpanda, two transactions could each read the other's write. */
    @Test
    void shouldShowNoWriteOfTwoConcurrentTransactionsBeforeTheEarlierOneEnds() {
        Transaction first = new Transaction(init(), true);
        Transaction second = new Transaction(OTHER_ID, init(OTHER_ID), true);
        long earlier = first.write(0);
        long later = second.write(0);
        assertThat(readCommitted()).as("T15: while both are open").isEmpty();

        second.end(true);
        assertThat(readCommitted()).as("T15: while the first is open").isEmpty();
        first.end(true);

        assertThat(readCommitted()).as("I33: the visible offsets").containsExactly(earlier, later);
    }

    /** Redpanda lost committed writes at a change of leader, and Bufstream's LSO stayed behind them. */
    @Test
    void shouldShowACommittedWriteWhoseLeaderIsCutOffBeforeTheMarker() {
        Transaction transaction = new Transaction(init(), true);
        long kept = transaction.write(0);
        identity(transaction.end(true));

        cluster.isolateLeader(TOPIC);

        assertThat(lastStableOffset()).as("T13: the new leader's LSO").isGreaterThan(kept + 1);
        assertThat(readCommitted()).as("I32: the visible offsets").containsExactly(kept);
    }

    /** Redpanda showed two records at one offset. */
    @Test
    void shouldNeitherAcknowledgeNorShowAWriteWhoseOffsetTheNextLeaderReuses() {
        Transaction transaction = new Transaction(init(), true);
        transaction.write(0);
        cluster.cutOff(cluster.partition(TOPIC).leader());
        ByteBuffer lost = batch(transaction.producer, 1, true);
        cluster.events.writes(transaction.number, BatchId.of(lost, 0));
        List<ClientAnswer> answers = cluster.send(TOPIC, new TransactionRequest.Write(ID, true, produce(lost)));
        cluster.isolateLeader(TOPIC);

        Transaction other = new Transaction(OTHER_ID, init(OTHER_ID), true);
        long kept = other.write(0);
        other.end(true);
        init();

        assertThat(cluster.await(answers))
                .as("I15: the old leader's answer")
                .isNotInstanceOf(ClientAnswer.Stored.class);
        assertThat(readCommitted()).as("I33: the visible offsets").containsExactly(kept);
    }

    /** Bufstream's InitProducerId could stay unanswered. */
    @Test
    void shouldInitializeAnIdWhoseCoordinatorWasCutOffDuringItsTransaction() {
        Transaction abandoned = new Transaction(init(), true);
        abandoned.write(0);
        cluster.isolateLeader(COORDINATOR);

        assertThat(init().epoch()).as("T5: the new epoch").isGreaterThan(abandoned.producer.epoch());
        assertThat(readCommitted()).as("I33: the visible offsets").isEmpty();
    }

    /** KAFKA-17582: a consumer that rewinds must find the offset of the last commit. */
    @Test
    void shouldRewindToTheLastCommittedOffsetAfterAnAbort() {
        Transaction first = new Transaction(init(), true);
        first.commitOffset(5);
        Transaction second = new Transaction(identity(first.end(true)), true);
        second.commitOffset(9);
        assertThat(stableOffset().hasError()).as("T22: the offset is unstable").isTrue();
        second.end(false);
        assertThat(stableOffset().getOffset()).as("T21: the stable offset").isEqualTo(5);

        cluster.changeLeader(OFFSETS);

        assertThat(stableOffset().getOffset())
                .as("T21: the offset after a load")
                .isEqualTo(5);
    }

    /** Its successor may have committed a later offset, and the application would process that input again. */
    @Test
    void shouldGetNoStableOffsetFromAGroupCoordinatorThatIsCutOff() {
        Transaction transaction = new Transaction(init(), true);
        transaction.commitOffset(5);
        transaction.end(true);
        assertThat(stableOffset().getOffset()).isEqualTo(5);
        cluster.cutOff(cluster.partition(OFFSETS).leader());

        List<ClientAnswer> answers = cluster.send(OFFSETS, fetchStableOffset());
        cluster.run(SETTLE_MILLIS);

        assertThat(answers).as("T22: the answers").isEmpty();
    }

    @Test
    void shouldStoreOnlyOneOfTwoConditionalBatchesForAnOffset() {
        List<ClientAnswer> winner = cluster.send(TOPIC, appendIf(new ProducerIdAndEpoch(900, (short) 0), 0));
        ClientAnswer loser = cluster.call(TOPIC, appendIf(new ProducerIdAndEpoch(901, (short) 0), 0));

        assertThat(reason(loser)).as("T25: the second batch").isEqualTo("OFFSET_MISMATCH");
        assertThat(lastStableOffset()).as("T28: the end when it is refused").isEqualTo(1);
        assertThat(cluster.await(winner)).isInstanceOf(ClientAnswer.Stored.class);
    }

    @Test
    void shouldStoreTheFirstBatchOfAnInstanceAfterAnUncleanRecoveryOfTheCoordinator() {
        cluster.close();
        cluster = new ScriptedCluster(1);
        orders = cluster.log(TOPIC);
        init();
        cluster.loseWritesTo(COORDINATOR, () -> {
            Transaction lost = new Transaction(init(), false);
            lost.write(0);
            lost.end(true);
            cluster.run(SETTLE_MILLIS);
        });

        assertThat(new Transaction(init(), false).write(0))
                .as("T29: the offset after a batch and its marker")
                .isEqualTo(2);
    }

    private final class Transaction {
        final ProducerIdAndEpoch producer;
        final int number;
        private final String id;
        private final boolean isV2;

        Transaction(ProducerIdAndEpoch producer, boolean isV2) {
            this(ID, producer, isV2);
        }

        Transaction(String id, ProducerIdAndEpoch producer, boolean isV2) {
            this.id = id;
            this.producer = producer;
            this.isV2 = isV2;
            this.number = cluster.events.begins(id, producer, isV2);
            if (!isV2) {
                cluster.call(COORDINATOR, new TransactionRequest.Add(id, producer, List.of(orders)));
            }
        }

        long write(int sequence) {
            ClientAnswer answer = tryWrite(sequence);
            assertThat(reason(answer)).as("T10: the write").isEmpty();
            return ((ClientAnswer.Stored) answer).baseOffset();
        }

        ClientAnswer tryWrite(int sequence) {
            return send(batch(producer, sequence, true));
        }

        ClientAnswer send(ByteBuffer batch) {
            cluster.events.writes(number, BatchId.of(batch, 0));
            return cluster.call(TOPIC, new TransactionRequest.Write(id, isV2, produce(batch)));
        }

        void commitOffset(long offset) {
            CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                    .setGroup(GROUP)
                    .setTransactionalId(id)
                    .setProducerId(producer.id())
                    .setProducerEpoch(producer.epoch())
                    .addOffsets(OffsetToCommit.newBuilder()
                            .setTopic(TOPIC)
                            .setOffset(offset)
                            .setMetadata(number + " "))
                    .build();
            ClientAnswer answer =
                    cluster.call(OFFSETS, new TransactionRequest.Offsets(request, cluster.log(OFFSETS), isV2));
            assertThat(reason(answer)).as("T21: the offset commit").isEmpty();
        }

        ClientAnswer end(boolean commit) {
            if (commit) {
                cluster.events.commits(number);
            }
            return cluster.call(COORDINATOR, new TransactionRequest.End(id, producer, commit, isV2));
        }
    }

    /** Repeats the commit marker of the id's first transaction, as a delayed request would. */
    private void sendFirstCommitMarker(ProducerIdAndEpoch producer, int coordinatorEpoch) {
        Marker.Builder marker = Marker.newBuilder()
                .setTopicId(Uuids.toBytes(orders.topicId()))
                .setLeaderEpoch(cluster.partition(TOPIC).leaderEpoch())
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .setCommit(true)
                .setCoordinatorEpoch(coordinatorEpoch)
                .setCoordinatorOffset(2); // The records of Init and Add precede the decision.
        cluster.call(
                TOPIC,
                new TransactionRequest.Peer(
                        WriteMarkersRequest.newBuilder().addMarkers(marker).build()));
    }

    private ProducerIdAndEpoch init() {
        return init(ID);
    }

    private ProducerIdAndEpoch init(String id) {
        ProducerIdAndEpoch producer =
                identity(cluster.call(COORDINATOR, new TransactionRequest.Init(id, TIMEOUT_MILLIS, null)));
        cluster.events.initialized(producer);
        return producer;
    }

    private static ProducerIdAndEpoch identity(ClientAnswer answer) {
        assertThat(reason(answer)).as("T7: the coordinator's answer").isEmpty();
        return (ProducerIdAndEpoch) ((ClientAnswer.Value) answer).value();
    }

    private static String reason(ClientAnswer answer) {
        return answer instanceof ClientAnswer.Refused refused ? refused.error().reason() : "";
    }

    /** Returns a batch of one record, which the checks know as sent. */
    private ByteBuffer batch(ProducerIdAndEpoch producer, int sequence, boolean isTransactional) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        builder.tryAppend(cluster.nowMillis(), null, new byte[] {(byte) nextValue}, List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, producer.id(), producer.epoch(), sequence, isTransactional);
        Sending sending =
                new Sending(1, nextValue++, 1, AckLevel.ALL, producer.id(), producer.epoch(), sequence, false);
        cluster.world.checker().sent(orders, BatchId.of(batch, 0), sending);
        return batch;
    }

    private ClientRequest.Produce produce(ByteBuffer batch) {
        ByteBuffer copy =
                ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
        return new ClientRequest.Produce(
                orders.topicId(), 0, Append.ANY_EPOCH, AckLevel.ALL, APPEND_TIMEOUT_NANOS, copy);
    }

    private ClientRequest appendIf(ProducerIdAndEpoch producer, long expectedEnd) {
        return new TransactionRequest.AppendIf(expectedEnd, produce(batch(producer, 0, false)));
    }

    private long lastStableOffset() {
        return ((ClientAnswer.LatestOffset) cluster.call(TOPIC, new TransactionRequest.LastStable(orders))).offset();
    }

    private static ClientRequest fetchStableOffset() {
        return new TransactionRequest.StableOffset(
                GROUP, PartitionName.newBuilder().setTopic(TOPIC).build());
    }

    private CommittedOffset stableOffset() {
        ClientAnswer answer = cluster.call(OFFSETS, fetchStableOffset());
        return (CommittedOffset) ((ClientAnswer.Value) answer).value();
    }

    /** Waits for markers, then fetches one batch at a time up to the LSO, and returns the offsets of the visible ones. */
    private List<Long> readCommitted() {
        cluster.run(SETTLE_MILLIS);
        List<Long> visible = new ArrayList<>();
        long end = lastStableOffset();
        for (long offset = 0; offset < end; offset++) {
            ClientRequest.Fetch fetch = new ClientRequest.Fetch(orders.topicId(), 0, Append.ANY_EPOCH, offset, 0, 1);
            var records =
                    (ClientAnswer.CommittedRecords) cluster.call(TOPIC, new TransactionRequest.ReadCommitted(fetch));
            if (!BatchHeader.isControl(records.batches(), 0)
                    && records.aborted().isEmpty()) {
                visible.add(offset);
            }
        }
        return visible;
    }
}
