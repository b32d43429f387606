// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestProducer.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.varve.broker.data.AppendOptions;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.EndReceiveRequest;
import io.varve.proto.internal.v1.ForwardAcknowledgeRequest;
import io.varve.proto.internal.v1.ForwardReceiveRequest;
import io.varve.proto.internal.v1.ForwardReceiveResponse;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.Acknowledgement;
import io.varve.proto.v1.AcknowledgementResult;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceiveResponse;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.proto.v1.Resource;
import io.varve.queue.core.QueueStatus;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The unary calls on real cores. A second broker stands for node 2. Closing the nodes checks that no memory stays charged. */
@Timeout(60)
class UnaryQueuesTest {
    private static final String QUEUE = "mailers";
    private static final int LONG_WAIT_MILLIS = 20_000;

    @TempDir
    Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private Node here;
    private UnaryQueues unary;
    private Caller caller = Caller.cluster();

    @BeforeEach
    void start() {
        here = new Node();
        unary = new UnaryQueues(here.broker.broker.queues(), here.data.plane);
    }

    @AfterEach
    void stop() {
        for (Node node : nodes) {
            node.broker.close();
            node.data.close();
        }
    }

    @Test
    void shouldCreateAQueueThatStartsAtTheBeginningAndLockEachRecordOnce() {
        append(TestBatch.of(3, 10));

        List<ReceivedRecord> first = receive(request().setMaxRecords(2).setLockMs(5_000));
        List<ReceivedRecord> second = receive(request().setMaxRecords(2));

        assertThat(here.data.image.get().groupConfig(QUEUE)).isEqualTo(GroupConfig.NATIVE_DEFAULTS);
        assertThat(offsets(first)).containsExactly(0L, 1L);
        assertThat(offsets(second)).containsExactly(2L);
        assertThat(first).allSatisfy(record -> {
            assertThat(record.getPartition()).isEqualTo(1);
            assertThat(record.getDeliveryCount()).isEqualTo(1);
            assertThat(record.getLockMs()).isEqualTo(5_000);
            assertThat(record.getRecord().getValue().size()).isEqualTo(10);
        });
        assertThat(receive(request().setMaxWaitMs(0))).isEmpty();
    }

    @Test
    void shouldApplyEachActionAndCountOnlyAReleaseAsAFailure() {
        append(TestBatch.of(5, 10));
        List<ReceivedRecord> held = receive(request().setMaxRecords(5));

        List<AcknowledgementResult> results = acknowledge(
                decide(held.get(0), AckAction.ACK_ACTION_ACCEPT),
                decide(held.get(1), AckAction.ACK_ACTION_RELEASE).setDelayMs(0),
                decide(held.get(2), AckAction.ACK_ACTION_REJECT),
                decide(held.get(3), AckAction.ACK_ACTION_RENEW).setLockMs(3_600_000),
                decide(held.get(4), AckAction.ACK_ACTION_RETURN));

        assertThat(results).hasSize(5).noneMatch(AcknowledgementResult::hasError);
        assertThat(receiveAll(2))
                .extracting(record -> record.getRecord().getOffset() + "x" + record.getDeliveryCount())
                .containsExactlyInAnyOrder("1x2", "4x1");
        assertThat(here.sum(status -> status.records().dead())).isEqualTo(1);
        assertThat(here.sum(status -> status.oldestLocks().stream()
                        .filter(lock -> lock.remainingMillis() > 3_000_000)
                        .count()))
                .isEqualTo(1);
    }

    @Test
    void shouldRefuseEachBadAcknowledgementInOneSentenceAndApplyTheOthers() {
        append(TestBatch.of(2, 10));
        List<ReceivedRecord> held = receive(request().setMaxRecords(2));
        acknowledge(decide(held.get(0), AckAction.ACK_ACTION_RELEASE).setDelayMs(0));
        receive(request());
        String ofAnotherQueue =
                TextReceipt.parse(QUEUE, held.get(1).getReceipt()).text("printers");

        List<AcknowledgementResult> results = acknowledge(
                decide(held.get(1), AckAction.ACK_ACTION_ACCEPT).setReceipt("no\nreceipt"),
                decide(held.get(1), AckAction.ACK_ACTION_ACCEPT).setReceipt(ofAnotherQueue),
                decide(held.get(0), AckAction.ACK_ACTION_ACCEPT),
                decide(held.get(1), AckAction.ACK_ACTION_UNSPECIFIED),
                decide(held.get(1), AckAction.ACK_ACTION_RELEASE).setDelayMs(-1),
                decide(held.get(1), AckAction.ACK_ACTION_ACCEPT));

        assertThat(results)
                .extracting(result -> result.getError().getMessage())
                .containsExactly(
                        "\"no\\u000areceipt\" is not a receipt of queue mailers",
                        "\"" + ofAnotherQueue + "\" is not a receipt of queue mailers",
                        "queue mailers, orders-1: the acknowledgement of offset 0 came too late, because the lock has"
                                + " ended, and delivery 2 is in progress",
                        "action must be ACCEPT, RELEASE, REJECT, RENEW or RETURN (1 to 5), but is 0",
                        "delay_ms must be 0 or more, but is -1",
                        "");
        assertThat(results.get(2).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE);
    }

    @Test
    void shouldRefuseABadRequestBeforeItCreatesTheQueue() {
        assertThat(refused(request().setTopic("order")).getMessage()).isEqualTo("there is no topic order");
        assertThat(refused(request().setTopic("__queue_state")).getMessage()).contains("is internal");
        assertThat(refused(request().setMaxRecords(1_001)).getMessage()).endsWith("0 to 1000, but is 1001");
        assertThat(refused(request().setMaxWaitMs(-1)).getMessage()).startsWith("max_wait_ms");
        assertThat(refused(request().setLockMs(999)).getMessage()).startsWith("lock_ms");
        assertThat(refused(request().setQueue("")).getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_GROUP_ID);

        assertThat(here.data.image.get().groupConfigs()).isEmpty();
    }

    @Test
    void shouldReturnTheRecordsOfACancelledCallWithoutAFailure() {
        ReceiveCall waiting = call(request());
        soon().until(() -> here.sum(QueueStatus::workers) == 2);
        waiting.cancel();
        soon().until(() -> here.sum(QueueStatus::workers) == 0);

        append(TestBatch.of(1, 10));
        ReceiveCall unsent = call(request());
        assertThat(unsent.response().join().getRecordsList()).hasSize(1);
        unsent.cancel();

        assertThat(receive(request()))
                .extracting(ReceivedRecord::getDeliveryCount)
                .containsExactly(1);
    }

    @Test
    void shouldLeaveRecordsThatExceedTheResponseToTheNextCall() {
        BatchBuilder compressed = new BatchBuilder(BatchCodec.GZIP, 8 << 20);
        for (int i = 0; i < 4; i++) {
            assertThat(compressed.tryAppend(1, (byte[]) null, new byte[1 << 20], List.of()))
                    .isTrue();
        }
        ByteBuffer batch = compressed.build();
        append(Arrays.copyOf(batch.array(), batch.limit()));

        assertThat(offsets(receive(request().setMaxRecords(4)))).containsExactly(0L, 1L);
        assertThat(receiveAll(2))
                .extracting(record -> record.getRecord().getOffset() + "x" + record.getDeliveryCount())
                .containsExactly("2x1", "3x1");
    }

    @Test
    void shouldRejectTheRecordsOfABatchThatCannotBeReadAndDeliverTheOthers() {
        byte[] malformed = TestBatch.of(1, 10);
        malformed[BatchHeader.SIZE_BYTES] = 100; // The record claims more bytes than there are.
        ByteBuffer bytes = ByteBuffer.wrap(malformed);
        bytes.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(bytes, 0));
        TestBatch.store(here.data, here.data.partition(1), malformed);
        append(TestBatch.of(1, 10));

        assertThat(offsets(receive(request()))).containsExactly(1L);
        soon().until(() -> here.sum(status -> status.records().dead()) == 1);
    }

    @Test
    void shouldReceiveFromAnotherLeaderAndAcknowledgeThereWithTheCallersAclsAndQuota() {
        Node other = secondLeader(new CompletableFuture<>(), CompletableFuture.completedFuture(null));
        other.data.fill(1, 2, 10_000);
        here.data.security.enforce().allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, QUEUE);
        caller = here.data.security.user("ann");
        assertThat(refused(request()).getReason()).isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        here.data.security.allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");
        here.data.security.quota("ann", 0, 1_000);

        ReceiveResponse response = respond(request().setMaxRecords(2));

        assertThat(response.getThrottleMs()).isPositive();
        assertThat(refused(request()).getReason()).isEqualTo(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
        soon().until(() -> here.sum(QueueStatus::workers) == 0);
        assertThat(acknowledge(decide(response.getRecords(0), AckAction.ACK_ACTION_ACCEPT)))
                .noneMatch(AcknowledgementResult::hasError);
        assertThat(other.sum(QueueStatus::firstUnfinishedOffset)).isEqualTo(1);
        here.data.security.deny("ann", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");
        assertThat(acknowledge(decide(response.getRecords(0), AckAction.ACK_ACTION_ACCEPT)))
                .extracting(result -> result.getError().getReason())
                .containsExactly(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
    }

    @Test
    void shouldReturnWhatASlowerLeaderAcquiredWithoutAFailure() {
        CompletableFuture<Void> acquired = new CompletableFuture<>();
        CompletableFuture<Void> gate = new CompletableFuture<>();
        Node other = secondLeader(acquired, gate);
        other.data.fill(1, 1, 10);

        try (ReceiveCall call = call(request())) {
            acquired.join();
            here.data.fill(0, 1, 10);
            assertThat(call.response().join().getRecords(0).getPartition()).isZero();
            gate.complete(null);
        }

        assertThat(receive(request()))
                .extracting(record -> record.getPartition() + "x" + record.getDeliveryCount())
                .containsExactly("1x1");
    }

    @Test
    void shouldEndTheWaitAtTheOtherLeadersWhenOneHasRecords() {
        Node other = secondLeader(new CompletableFuture<>(), CompletableFuture.completedFuture(null));

        try (ReceiveCall call = call(request())) {
            soon().until(() -> other.sum(QueueStatus::workers) == 1);
            here.data.fill(0, 1, 10);
            call.response().join();
        }

        soon().until(() -> other.hasEndedAWait && other.sum(QueueStatus::workers) == 0);
    }

    @Test
    void shouldFailOnlyIfNoLeaderCanBeReached() {
        here.data.leader(1, 2);
        here.data.fill(0, 1, 10);
        ReceivedRecord held = receive(request()).get(0);
        assertThat(receive(request().setMaxWaitMs(0))).isEmpty();

        here.data.leader(2);

        assertThat(refused(request().setMaxWaitMs(0)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(acknowledge(decide(held, AckAction.ACK_ACTION_ACCEPT)))
                .singleElement()
                .matches(result -> result.getError().getRetriable());
    }

    @Test
    @Tag("slow")
    void shouldNotWaitForASilentLeaderOnceItIsReplaced() throws Exception {
        append(TestBatch.of(1, 10));
        var accept = AcknowledgeRequest.newBuilder()
                .setQueue(QUEUE)
                .addAcknowledgements(decide(receive(request()).get(0), AckAction.ACK_ACTION_ACCEPT));
        here.broker.peers.isFrozen = true;
        here.data.leader(2);
        here.broker.queues.imageChanged();
        soon().until(() -> here.sum(any -> 1) == 0);

        try (ReceiveCall call = call(request())) {
            here.broker.peers.frozenCall.join();
            var acknowledged = unary.acknowledge(caller, accept.build());
            here.data.leader(1);
            here.broker.queues.imageChanged();

            assertThat(acknowledged.get().getResults(0).getError())
                    .extracting(Error::getRetriable, Error::getOutcome)
                    .containsExactly(true, Outcome.OUTCOME_INDETERMINATE);
            assertThat(offsets(call.response().get().getRecordsList())).containsExactly(0L);
        }
    }

    @Test
    void shouldNotWaitLongAtALeaderThatDoesNotKnowYetThatItLeadsAPartition() throws Exception {
        here.data.leader(1, 2);
        var requests = new LeaderRequests(
                here.broker.broker.queues(), here.data.plane.resources().calls());
        var request = ForwardReceiveRequest.newBuilder()
                .setQueue(QUEUE)
                .setTopicId(Uuids.toBytes(TestDataPlane.TOPIC))
                .addAllPartitions(List.of(0, 1))
                .setMaxRecords(1)
                .setMaxWaitMs(Integer.MAX_VALUE);

        assertThat(requests.receive(request.build()).get().getRecordsList()).isEmpty();
    }

    /** Moves partition 1 to another broker, whose answers with records complete {@code acquired} and wait for the gate. */
    private Node secondLeader(CompletableFuture<Void> acquired, CompletableFuture<Void> gate) {
        Node other = new Node();
        other.data.image.plus(new MetadataRecord.GroupConfigRecord(QUEUE, GroupConfig.nativeWith(Map.of())));
        other.broker.queues.imageChanged();
        here.data.leader(1, 2);
        var requests = new LeaderRequests(
                other.broker.broker.queues(), other.data.plane.resources().calls());
        here.broker.peers.script(2, request -> {
            Message response = serve(other, requests, request);
            if (response instanceof ForwardReceiveResponse answer && answer.getRecordsCount() > 0) {
                acquired.complete(null);
                gate.join();
            }
            return response;
        });
        return other;
    }

    private static Message serve(Node node, LeaderRequests requests, Message request) {
        if (request instanceof EndReceiveRequest end) {
            node.hasEndedAWait = true;
            return requests.end(end);
        }
        return request instanceof ForwardReceiveRequest receive
                ? requests.receive(receive).join()
                : requests.acknowledge((ForwardAcknowledgeRequest) request).join();
    }

    private static ReceiveRequest.Builder request() {
        return ReceiveRequest.newBuilder()
                .setQueue(QUEUE)
                .setTopic(TestDataPlane.NAME)
                .setMaxWaitMs(LONG_WAIT_MILLIS);
    }

    private ReceiveCall call(ReceiveRequest.Builder request) {
        return unary.receive(caller, request.build(), (why, othersWait) -> {});
    }

    private ReceiveResponse respond(ReceiveRequest.Builder request) {
        try (ReceiveCall call = call(request)) {
            return call.response().join();
        }
    }

    private List<ReceivedRecord> receive(ReceiveRequest.Builder request) {
        return respond(request).getRecordsList();
    }

    private List<ReceivedRecord> receiveAll(int count) {
        List<ReceivedRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(receive(request().setMaxRecords(10)));
        }
        return records;
    }

    private Error refused(ReceiveRequest.Builder request) {
        return refusal(() -> {
            ReceiveCall call = call(request);
            return call.response().whenComplete((response, failure) -> call.close());
        });
    }

    private static Acknowledgement.Builder decide(ReceivedRecord record, AckAction action) {
        return Acknowledgement.newBuilder().setReceipt(record.getReceipt()).setAction(action);
    }

    private List<AcknowledgementResult> acknowledge(Acknowledgement.Builder... decisions) {
        var request = AcknowledgeRequest.newBuilder().setQueue(QUEUE);
        Arrays.stream(decisions).forEach(request::addAcknowledgements);
        return unary.acknowledge(caller, request.build()).join().getResultsList();
    }

    private static List<Long> offsets(List<ReceivedRecord> records) {
        return records.stream().map(record -> record.getRecord().getOffset()).toList();
    }

    private void append(byte[] batch) {
        var produced = new ProduceBatch(0, TestDataPlane.TOPIC, 1, 0, Acks.ACKS_ALL, 0, here.data.buffer(batch));
        TestProducer.append(here.data, Caller.cluster(), produced, AppendOptions.DEFAULT);
    }

    private final class Node {
        final TestDataPlane data = new TestDataPlane(directory.resolve("node-" + nodes.size()));
        final TestBroker broker = new TestBroker(data).withQueues();
        volatile boolean hasEndedAWait;

        Node() {
            nodes.add(this);
        }

        long sum(ToLongFunction<QueueStatus> field) {
            return broker.queues.parts.cores().statuses(any -> true).join().values().stream()
                    .mapToLong(field)
                    .sum();
        }
    }
}
