// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static io.varve.simulation.check.FakeCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.QueueRecord;
import io.varve.proto.coordinator.v1.QueueRecordKey;
import io.varve.proto.coordinator.v1.StoredRun;
import io.varve.proto.coordinator.v1.StoredState;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.Receipt;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.replication.AckLevel;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Each invariant of queues fires on a hand-made history. The queue's records are offsets 0 and 1, which have the same key. The same partition also
 * serves as {@code __queue_state} and as the dead-letter topic.
 */
class QueueInvariantsTest {
    private static final QueuePartition QUEUE = new QueuePartition("q", TOPIC, 0);
    private static final int LOCK_MILLIS = 1_000;
    private static final int LIMIT = 3;
    private static final QueueSettings.Mode ORDERED = new QueueSettings.Mode(false, false, true, true);
    private static final QueueSettings.Mode STORED_LOCKS = new QueueSettings.Mode(false, false, false, true);

    private final FakeCluster cluster = FakeCluster.healthy();
    private final QueueEvents events = cluster.checker.queues();
    private final Object session = new Object();
    private BatchSeen batch;
    private long nextBatchId = 1;
    private long epoch = 1;
    private long acquisitions;
    private long millis;

    @Test
    void shouldAcceptARetryAndADeadLetter() {
        open(QueueSettings.Mode.PLAIN);
        Runnable released = acknowledge(0, Ack.Action.RELEASE, deliver(0, 1));
        store(run(0).setFailures(1).setDueMs(100), run(1));
        released.run();
        millis = 100;
        Runnable accepted = acknowledge(0, Ack.Action.ACCEPT, deliver(0, 2));
        Runnable rejected = acknowledge(1, Ack.Action.REJECT, deliver(1, 1));
        store(dead(1));
        accepted.run();
        rejected.run();
        copy(1);
        store();

        assertThat(cluster.fired()).isEmpty();
    }

    @Test
    void shouldSeeASecondHolderOnlyBeforeTheLockExpires() {
        open(QueueSettings.Mode.PLAIN);
        deliver(0, 1);
        millis = LOCK_MILLIS;
        store(run(0).setFailures(1), run(1));
        Receipt second = deliver(0, 2);
        millis += LOCK_MILLIS / 2;
        acknowledge(0, Ack.Action.RENEW, second).run();
        assertThat(cluster.fired()).isEmpty();

        millis += LOCK_MILLIS - 1;
        deliver(0, 2);
        assertThat(cluster.fired()).containsExactly("I39");
    }

    @Test
    void shouldSeeAStoredLockThatANewLeaderIgnores() {
        open(STORED_LOCKS);
        store(locked(0), run(1));
        deliver(0, 1);
        epoch++;
        store(locked(0), run(1));
        assertThat(cluster.fired()).isEmpty();

        deliver(0, 1);
        assertThat(cluster.fired()).containsExactly("I39");
    }

    @Test
    void shouldSeeADeliveryBeforeItsLockIsStored() {
        open(STORED_LOCKS);
        deliver(0, 1);
        assertThat(cluster.fired()).containsExactly("I39");
    }

    @Test
    void shouldSeeAConfirmationBeforeTheCommit() {
        open(QueueSettings.Mode.PLAIN);
        acknowledge(0, Ack.Action.ACCEPT, deliver(0, 1)).run();
        assertThat(cluster.fired()).containsExactly("I40");
    }

    @Test
    void shouldSeeAnAcceptedRecordComeBack() {
        open(QueueSettings.Mode.PLAIN);
        acknowledge(0, Ack.Action.ACCEPT, deliver(0, 1));
        store(run(1));
        epoch++;
        deliver(0, 1);
        store(run(0), run(1));
        assertThat(cluster.fired()).containsExactly("I40", "I40");
    }

    @Test
    void shouldSeeASkippedRecord() {
        open(QueueSettings.Mode.PLAIN);
        deliver(0, 1);
        store(run(1));
        assertThat(cluster.fired()).containsExactly("I41");
    }

    @Test
    void shouldSeeFailuresFallOrPassTheLimit() {
        open(QueueSettings.Mode.PLAIN);
        store(run(0).setFailures(2), run(1));
        store(run(0).setFailures(1), run(1).setFailures(LIMIT));
        assertThat(cluster.fired()).containsExactly("I42", "I42");
    }

    @Test
    void shouldSeeARetryBeforeItsFailureIsStoredOrItIsDue() {
        open(QueueSettings.Mode.PLAIN);
        store(run(0), run(1).setDueMs(1));
        deliver(0, 2);
        deliver(1, 1);
        assertThat(cluster.fired()).containsExactly("I42", "I42");
    }

    @Test
    void shouldSeeAReleaseWithoutItsBackoff() {
        open(QueueSettings.Mode.PLAIN);
        Runnable released = acknowledge(0, Ack.Action.RELEASE, deliver(0, 1));
        store(run(0).setFailures(1).setDueMs(99), run(1));
        released.run();
        assertThat(cluster.fired()).containsExactly("I42");
    }

    @Test
    void shouldSeeAMissingAndADuplicateDeadLetter() {
        open(QueueSettings.Mode.PLAIN);
        acknowledge(0, Ack.Action.REJECT, deliver(0, 1));
        acknowledge(1, Ack.Action.REJECT, deliver(1, 1));
        store(dead(0), dead(1));
        copy(0);
        copy(0);
        store();
        assertThat(cluster.fired()).containsExactly("I43", "I43");
    }

    @Test
    void shouldSeeADeadLetterOfARecordThatIsNotStoredAsDead() {
        open(QueueSettings.Mode.PLAIN);
        acknowledge(0, Ack.Action.REJECT, deliver(0, 1));
        store(run(0), run(1));
        copy(0);
        assertThat(cluster.fired()).containsExactly("I43");
    }

    @Test
    void shouldSeeARecordOvertakeItsKey() {
        open(ORDERED);
        store(run(0), locked(1));
        deliver(1, 1);
        assertThat(cluster.fired()).containsExactly("I44");
    }

    @Test
    void shouldLetOnlyARecordThatIsNotDueAndItsKeyRemainAtTheEnd() {
        open(ORDERED);
        events.expectsProgress("q", "t", 0);
        events.wallClocks(node -> 10_000);
        store(run(0), run(1));
        assertThat(unfinished()).singleElement().asString().contains("offset 0 of queue q is unfinished");

        store(run(0).setDueMs(20_000), run(1));
        assertThat(unfinished()).singleElement().asString().contains("offset 2 of queue q is not below the stored end");
    }

    private List<Violation> unfinished() {
        return cluster.checker.unhealed().stream()
                .filter(one -> one.invariant().equals("L11"))
                .toList();
    }

    private void open(QueueSettings.Mode mode) {
        events.declare(
                "q", new QueueSettings(LOCK_MILLIS, LIMIT, 10, 10, new QueueSettings.Backoff(100, 400), "dead", mode));
        long id = cluster.send(AckLevel.ALL);
        cluster.checker.failed(1, "t", 0, FakeCluster.RECORDS, FakeCluster.RECORDS, false);
        byte[] key = {1};
        batch = commit(id, batchOf(key, key, key, key), false);
        commitState(0);
    }

    private static StoredRun.Builder run(int offset) {
        return StoredRun.newBuilder().setFirst(offset).setCount(1);
    }

    private static StoredRun.Builder dead(int offset) {
        return run(offset).setState(StoredState.STORED_STATE_DEAD);
    }

    /** With the receipt of the next delivery. */
    private StoredRun.Builder locked(int offset) {
        return run(offset)
                .setState(StoredState.STORED_STATE_ACQUIRED)
                .setLockEpoch(epoch)
                .setAcquisition(acquisitions + 1);
    }

    private void store(StoredRun.Builder... unfinished) {
        commitState(FakeCluster.RECORDS, unfinished);
    }

    private void commitState(long endOffset, StoredRun.Builder... unfinished) {
        QueuePage.Builder page = QueuePage.newBuilder();
        List.of(unfinished).forEach(page::addRuns);
        QueueHead.Builder head = QueueHead.newBuilder().setStateEpoch(epoch).setEndOffset(endOffset);
        QueueRecordKey key = QueueRecordKey.newBuilder()
                .setQueue("q")
                .setTopicId(Uuids.toBytes(TOPIC))
                .build();
        ByteBuffer bytes = batchOf(
                key.toBuilder().setPage(0).build().toByteArray(),
                QueueRecord.newBuilder().setPage(page).build().toByteArray(),
                key.toByteArray(),
                QueueRecord.newBuilder().setHead(head).build().toByteArray());
        commit(nextBatchId++, bytes, true);
    }

    private void copy(long offset) {
        events.copying(nextBatchId, QUEUE, List.of(offset));
        byte[] any = {2};
        commit(nextBatchId++, batchOf(any, any, any, any), false);
    }

    private static ByteBuffer batchOf(byte[] firstKey, byte[] firstValue, byte[] secondKey, byte[] secondValue) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        builder.tryAppend(1, firstKey, firstValue, List.of());
        builder.tryAppend(1, secondKey, secondValue, List.of());
        return builder.build();
    }

    private BatchSeen commit(long batchId, ByteBuffer bytes, boolean isState) {
        events.staged(batchId, bytes, isState);
        cluster.replicas.keySet().forEach(node -> cluster.append(node, 1, batchId));
        long end = cluster.replica(1).staged;
        cluster.replicas.keySet().forEach(node -> cluster.highWatermark(node, end));
        return new BatchSeen(end - FakeCluster.RECORDS, end, 1, batchId);
    }

    private QueueEvents.Moment now() {
        return new QueueEvents.Moment(millis * 1_000_000, millis, millis, millis);
    }

    private Receipt deliver(long offset, int deliveryCount) {
        Receipt receipt = new Receipt(epoch, ++acquisitions);
        var handout = new QueueEvents.Handout(
                QUEUE, List.of(batch), List.of(new Grant.Range(offset, offset, deliveryCount)), receipt);
        events.acquired(handout, LOCK_MILLIS, now());
        events.delivered(session, handout);
        return receipt;
    }

    private Runnable acknowledge(long offset, Ack.Action action, Receipt receipt) {
        events.decided(QUEUE, offset, batch.batchId(), action);
        return events.acknowledging(session, QUEUE, Ack.of(offset, offset, action, receipt), this::now);
    }
}
