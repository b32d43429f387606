// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static io.varve.broker.fixture.TestProducer.refusal;
import static io.varve.broker.queue.TestWorker.next;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_GROUP_ID;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_REQUEST;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Resource.RESOURCE_GROUP;
import static io.varve.proto.v1.Resource.RESOURCE_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.queue.TestWorker.Taken;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.state.QueueStates;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class QueueSessionTest extends QueueFixture {
    private static ErrorReason refused(Runnable call) {
        return refusal(() -> {
                    call.run();
                    return "";
                })
                .getReason();
    }

    private long acquired() {
        return broker.queues.parts.cores().statuses(any -> true).join().values().stream()
                .mapToLong(status -> status.records().acquired())
                .sum();
    }

    @Test
    void shouldPauseBeforeItDeliversAReleasedRecordAgain() {
        start();
        node.fill(0, 1, 10);
        TestWorker worker = worker();
        assertThat(worker.acknowledge(worker.fetch(1), Ack.Action.RELEASE)).isEmpty();

        var settings = QueueConfigs.settings(
                node.image.get(),
                QUEUE,
                node.image.get().topic(TestDataPlane.TOPIC).orElseThrow());

        assertThat(settings.backoff().firstMillis()).isEqualTo(1_000);
        assertThat(worker.fetch(1).deliveryCount()).isEqualTo(2);
    }

    @Test
    void shouldIncludeTheRecordThatWasWrittenJustBeforeAFetch() {
        start();
        node.fill(0, 1, 10);
        TestWorker worker = worker();
        worker.drain(1);

        for (int round = 0; round < 100; round++) {
            node.fill(0, 1, 10);
            node.fill(0, 1, 10);
            assertThat(worker.fetch(10).offsets()).hasSize(2);
        }
    }

    @Test
    void shouldDeliverAgainOnlyWhatWasNotAccepted() {
        start();
        var noPause = new TreeMap<>(Map.of("queue.default.queue.backoff.ms", "0"));
        node.image.plus(new EntityConfigRecord(EntityType.CLUSTER, "", noPause));
        node.fill(0, 3, 10);
        TestWorker first = worker();
        assertThat(first.drain(1)).containsExactly(0L);
        assertThat(first.acknowledge(first.fetch(1), Ack.Action.RELEASE)).isEmpty();
        first.session.close(Departure.LOST);
        broker.queues.parts.cores().closeUnused(any -> true).join();

        TestWorker second = worker();
        Taken retry = second.fetch(1);

        assertThat(retry.offsets()).containsExactly(1L);
        assertThat(retry.deliveryCount()).isEqualTo(2);
        assertThat(second.drain(1)).containsExactly(2L);
    }

    @Test
    void shouldNeedReadOnTheGroupAndTheTopic() {
        start();
        Caller user = node.security.user("ada");
        node.security.enforce();
        assertThat(refused(() -> session(user, QUEUE))).isEqualTo(ERROR_REASON_GROUP_AUTHORIZATION_FAILED);

        node.security.allow("ada", OPERATION_READ, RESOURCE_GROUP, QUEUE);
        TestWorker worker = session(user, QUEUE);

        assertThat(refused(worker::attach)).isEqualTo(ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        node.security.allow("ada", OPERATION_READ, RESOURCE_TOPIC, NAME);
        node.fill(0, 1, 10);
        assertThat(worker.attach().drain(1)).containsExactly(0L);
    }

    @Test
    void shouldDetachAWorkerWhosePermissionIsRevokedAndCountNoFailure() throws Exception {
        start();
        node.fill(0, 1, 10);
        Caller user = node.security.user("ada");
        node.security
                .enforce()
                .allow("ada", OPERATION_READ, RESOURCE_GROUP, QUEUE)
                .allow("ada", OPERATION_READ, RESOURCE_TOPIC, NAME);
        TestWorker worker = session(user, QUEUE).attach();
        Taken taken = worker.fetch(1);

        node.security.deny("ada", OPERATION_READ, RESOURCE_TOPIC, NAME);
        broker.queues.imageChanged();

        assertThat(next(worker.detached).getReason()).isEqualTo(ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        assertThat(worker.acknowledge(taken, Ack.Action.ACCEPT).values())
                .extracting(Error::getReason)
                .containsExactly(ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        assertThat(worker().fetch(1).deliveryCount()).isEqualTo(1);
    }

    @Test
    void shouldRefuseBadNamesAndInternalTopics() {
        start();
        QueueSession session = session(Caller.cluster(), QUEUE).session;

        assertThat(refused(() -> session(Caller.cluster(), ""))).isEqualTo(ERROR_REASON_INVALID_GROUP_ID);
        assertThat(refused(() -> session.attach(TOPIC, 7))).isEqualTo(ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(refused(() -> session.attach(TestImage.topicId(QueueStates.TOPIC.name()), 0)))
                .isEqualTo(ERROR_REASON_INVALID_TOPIC_EXCEPTION);
    }

    @Test
    void shouldNameTheLeaderWhenThePartitionHasMoved() throws Exception {
        start();
        node.fill(0, 2, 10);
        TestWorker worker = worker();
        Taken taken = worker.fetch(1);

        node.leader(2);
        broker.queues.imageChanged();

        Error ended = next(worker.detached);
        Error late = worker.acknowledge(taken, Ack.Action.ACCEPT).get(0);
        assertThat(List.of(ended, late, refusal(worker::attach))).allSatisfy(error -> {
            assertThat(error.getReason()).isEqualTo(ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
            assertThat(error.getMetadataMap()).containsEntry("leader", "2").containsEntry("leaderEpoch", "6");
        });
    }

    @Test
    void shouldDetachWorkersWhileTheNodeIsIsolatedAndWhenTheTopicIsDeleted() throws Exception {
        start();
        node.fill(0, 2, 10);
        TestWorker worker = worker();
        worker.drain(1);

        broker.queues.parts.onIsolated(true);
        assertThat(next(worker.detached).getMessage()).contains("no contact with the controller");
        assertThat(refused(worker::attach)).isEqualTo(ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
        broker.queues.parts.onIsolated(false);
        assertThat(worker.attach().drain(1)).containsExactly(1L);

        node.image.plus(new TopicRemovedRecord(TOPIC));
        broker.queues.imageChanged();
        assertThat(next(worker.detached).getReason()).isEqualTo(ERROR_REASON_UNKNOWN_TOPIC_ID);
    }

    @Test
    void shouldStopStreamingToAClientThatDoesNotReadAndReportItsStall() throws Exception {
        start(setup -> {
            setup.connectionBytes = 2_500;
            setup.stallTimeout = Duration.ofMillis(50);
            setup.contendedStallTimeout = Duration.ofMillis(50);
        });
        node.fill(0, 6, 1_000);
        TestWorker worker = worker();
        worker.session.addCredit(6, 0);

        long sentBytes = 0;
        for (int records = 0; records < 3; ) { // The reader decides in how many grants the records arrive.
            Taken taken = next(worker.streamed);
            records += taken.offsets().size();
            sentBytes += taken.sizeBytes();
        }
        assertThat(next(worker.stalls).getReason()).isEqualTo(ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
        assertThat(acquired()).isEqualTo(3);
        assertThat(node.readBudget().usedBytes()).isGreaterThan(sentBytes);

        worker.session.flushed(sentBytes);
        assertThat(next(worker.streamed).offsets()).startsWith(3L);
    }

    @Test
    void shouldAcquireNothingUntilTheConsumerQuotaIsPaid() {
        start();
        node.fill(0, 2, 120_000);
        node.security.quota("ada", 0, 100_000);
        TestWorker worker = session(node.security.user("ada"), QUEUE).attach();
        long before = System.nanoTime();

        assertThat(worker.drain(2)).containsExactly(0L, 1L);

        assertThat(Duration.ofNanos(System.nanoTime() - before))
                .as("the first record exceeds the quota of one second by a fifth")
                .isGreaterThan(Duration.ofMillis(190));
    }

    @Test
    void shouldNotCreateAQueueForALateAcknowledgement() {
        start();
        node.fill(0, 1, 10);
        Taken taken = worker().fetch(1);

        Map<Integer, Error> errors = session(Caller.cluster(), "deleted").acknowledge(taken, Ack.Action.ACCEPT);

        assertThat(errors.get(0).getMessage()).contains("was deleted");
        assertThat(broker.queues.parts.states().describe("deleted").join()).isEmpty();
    }

    @Test
    void shouldAcceptAReceiptOfAQueueThatHasStateButNoConfigsAndNoOpenCore() throws Exception {
        start();
        var start = QueueStart.newBuilder().setTopicId(Uuids.toBytes(TOPIC)).setPartitionCount(2);
        var states = broker.queues.parts.states();
        states.start(QueueStarts.newBuilder()
                        .setQueue("shared")
                        .addPartitions(start)
                        .build())
                .join();
        node.fill(0, 2, 10);
        TestWorker worker = session(Caller.cluster(), "shared").attach();
        Taken taken = worker.fetch(1);
        worker.drain(1); // Its write stores an end offset above the first record (Q18).
        broker.queues.parts.onIsolated(true);
        next(worker.detached);
        broker.queues.parts.onIsolated(false);
        List<Ack> acks = List.of(Ack.of(0, 0, Ack.Action.ACCEPT, taken.receipt()));

        assertThat(worker.acknowledge(taken, Ack.Action.ACCEPT)).isEmpty();
        assertThat(worker.session.acknowledge(TOPIC, 1, acks, false, true).join())
                .containsOnlyKeys(0);
        assertThat(states.describe("shared").join()).hasSize(1);
    }

    @Test
    void shouldRefuseOnlyTheRenewalsIfTheQueueAllowsNone() {
        start();
        configure(QUEUE, Map.of(GroupConfigCatalog.RENEW_ENABLE, "false"));
        node.fill(0, 2, 10);
        TestWorker worker = worker();
        Taken taken = worker.fetch(2);
        List<Ack> acks = List.of(
                Ack.of(0, 0, Ack.Action.RENEW, taken.receipt()),
                Ack.of(1, 1, Ack.Action.ACCEPT, taken.receipt()),
                Ack.of(9, 9, Ack.Action.ACCEPT, taken.receipt()));

        Map<Integer, Error> errors =
                worker.session.acknowledge(TOPIC, 0, acks, false, true).join();

        assertThat(errors).containsOnlyKeys(0, 2);
        assertThat(errors.get(0).getMessage()).contains(GroupConfigCatalog.RENEW_ENABLE);
        assertThat(acquired()).isEqualTo(1);
    }

    @Test
    void shouldRefuseDescendingOffsetsAndTooManyAcknowledgements() {
        start();
        QueueSession session = worker().session;
        List<Ack> descending = List.of(Ack.of(5, 4, Ack.Action.ACCEPT, null));
        List<Ack> many = Collections.nCopies(100_001, Ack.of(0, 0, Ack.Action.ACCEPT, null));

        assertThat(session.acknowledge(TOPIC, 0, descending, true, true).join().get(0))
                .returns(ERROR_REASON_INVALID_REQUEST, Error::getReason);
        assertThat(session.acknowledge(TOPIC, 0, many, true, true).join().get(0))
                .returns(ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, Error::getReason);
    }

    @Test
    void shouldReturnTheRecordsOfACancelledFetch() {
        start();
        worker().session.fetch(1, 1 << 20, Duration.ofSeconds(30), false, 0).cancel(false);
        node.fill(0, 1, 10);

        assertThat(worker().fetch(1).deliveryCount()).isEqualTo(1);
    }
}
