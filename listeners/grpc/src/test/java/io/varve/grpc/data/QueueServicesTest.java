// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Status;
import io.varve.broker.fixture.Polling;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.AckRange;
import io.varve.proto.v1.AcknowledgeRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GrantedRange;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReceiveRequest;
import io.varve.proto.v1.ReceiveResponse;
import io.varve.proto.v1.ReceivedRecord;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StartWork;
import io.varve.proto.v1.WorkAcks;
import io.varve.proto.v1.WorkConfirmation;
import io.varve.proto.v1.WorkCredit;
import io.varve.proto.v1.WorkGrant;
import io.varve.proto.v1.WorkPartition;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import io.varve.queue.core.QueueStatus;
import io.varve.record.BatchReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code QueueService} on a loopback port, with generated classes only. Closing the node checks that no memory stays charged. */
@Timeout(60)
class QueueServicesTest {
    private static final String QUEUE = "mailers";
    private static final ByteString TOPIC = Uuids.toBytes(TestDataPlane.TOPIC);
    private static final int CLIENT_WINDOW_BYTES = 64 << 10;

    private TestBroker broker;
    private QueueServices services;
    private DataServer server;
    private TestDataPlane node;

    @BeforeEach
    void start(@TempDir Path directory) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.connectionBytes = 1 << 20;
        node = new TestDataPlane(directory, setup);
        broker = new TestBroker(node).withQueues();
        services = new QueueServices(broker.broker);
        server = new DataServer(node, List.of(services.definition()), CLIENT_WINDOW_BYTES);
        configure(Map.of());
    }

    @AfterEach
    void stop() {
        server.closeListener();
        broker.close();
        server.close();
    }

    @Test
    void shouldGrantRecordsWithinTheCreditOfAllPartitionsAndConfirmTheirAcknowledgements() {
        node.fill(0, 2, 10);
        node.fill(1, 2, 10);
        Worker worker = new Worker().attach(0).attach(1).credit(3);

        List<WorkResponse> grants = worker.take(3);
        WorkConfirmation confirmation = worker.acknowledge(grants.stream()
                .map(grant -> range(grant.getGrant(), AckAction.ACK_ACTION_ACCEPT))
                .toArray(AckRange.Builder[]::new));

        assertThat(confirmation.getRefusedList()).isEmpty();
        assertThat(sum(QueueStatus::firstUnfinishedOffset)).isEqualTo(3);
        assertThat(sum(status -> status.totals().deliveries())).isEqualTo(3);
        assertThat(grants).allSatisfy(grant -> {
            assertThat(grant.getGrant().getTopicId()).isEqualTo(TOPIC);
            assertThat(grant.getGrant().getLockMs()).isEqualTo(Worker.LOCK_MILLIS);
            assertThat(storedOffsets(grant)).containsAll(offsets(grant.getGrant()));
        });
        assertThat(worker.credit(1).take(1)).hasSize(1);
    }

    @Test
    void shouldGrantNothingAgainstWithdrawnCreditOrAfterADetachButKeepTheLocks() {
        node.fill(0, 1, 10);
        Worker worker = new Worker().attach(0).credit(5);
        WorkGrant held = worker.take(1).get(0).getGrant();
        worker.send(WorkRequest.newBuilder().setDetach(partition(0)));
        Worker withdrawn = new Worker().attach(0).credit(5).credit(-5);
        withdrawn.acknowledge(range(held, AckAction.ACK_ACTION_RENEW));
        worker.acknowledge(range(held, AckAction.ACK_ACTION_RENEW));

        node.fill(0, 3, 10);

        assertThat(new Worker().attach(0).credit(3).take(3)).isNotEmpty();
        assertThat(worker.acknowledge(range(held, AckAction.ACK_ACTION_RENEW)).getRefusedList())
                .isEmpty();
    }

    @Test
    void shouldConfirmAndThenReturnWhatIsHeldAtAHalfClose() {
        node.fill(0, 2, 10);
        Worker worker = new Worker().attach(0).credit(1);
        WorkGrant first = worker.take(1).get(0).getGrant();
        worker.credit(1).take(1);

        worker.sendAcks(7, List.of(range(first, AckAction.ACK_ACTION_ACCEPT).build()));
        worker.call.halfClose();

        assertThat(worker.answers.next().getConfirmation())
                .isEqualTo(WorkConfirmation.newBuilder().setNumber(7).build());
        assertThat(worker.answers.status().isOk()).isTrue();
        assertThat(nextRange()).isEqualTo(granted(1, 1));
    }

    @Test
    void shouldCountALostStreamAsAFailureButNotTheEndOfTheNode() {
        node.fill(0, 1, 10);
        Worker lost = new Worker().attach(0).credit(1);
        lost.take(1);
        lost.call.cancel("the worker has crashed", null);
        Worker stopped = new Worker().attach(0).credit(1);
        assertThat(stopped.take(1).get(0).getGrant().getRanges(0)).isEqualTo(granted(0, 2));

        services.close();

        assertThat(stopped.answers.status().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(nextRange()).isEqualTo(granted(0, 2));
    }

    @Test
    void shouldRestartAWorkerWhoseQueueLosesItsConfigsSoThatItStoresTheNativeDefaults() {
        node.fill(0, 1, 10);
        Worker worker = new Worker().attach(0).credit(1);
        worker.take(1);

        broker.broker.admin().groupConfigs().delete(Caller.cluster(), QUEUE).join();

        assertThat(worker.answers.error().getRetriable()).isTrue();
        assertThat(nextRange()).isEqualTo(granted(0, 1));
        assertThat(node.image.get().groupConfig(QUEUE)).isEqualTo(GroupConfig.NATIVE_DEFAULTS);
    }

    @Test
    void shouldRefuseRangesOneByOneAndAcceptOthersWithoutAnAttachment() {
        node.fill(0, 1, 10);
        WorkGrant held = new Worker().attach(0).credit(1).take(1).get(0).getGrant();
        node.leader(1, 2);
        broker.queues.imageChanged();

        WorkConfirmation confirmation = new Worker()
                .acknowledge(
                        range(held, AckAction.ACK_ACTION_ACCEPT).setPartition(1),
                        range(held, AckAction.ACK_ACTION_ACCEPT).setTopicId(ByteString.copyFromUtf8("short")),
                        range(held, AckAction.ACK_ACTION_ACCEPT),
                        range(held, AckAction.ACK_ACTION_ACCEPT).clearReceipt(),
                        range(held, AckAction.ACK_ACTION_RELEASE),
                        range(held, AckAction.ACK_ACTION_ACCEPT).setFirstOffset(1));

        assertThat(confirmation.getRefusedList())
                .extracting(
                        refused -> refused.getIndex() + " " + refused.getError().getReason())
                .containsExactly(
                        "0 ERROR_REASON_NOT_LEADER_OR_FOLLOWER",
                        "1 ERROR_REASON_INVALID_REQUEST",
                        "3 ERROR_REASON_INVALID_REQUEST",
                        "4 ERROR_REASON_INVALID_RECORD_STATE",
                        "5 ERROR_REASON_INVALID_REQUEST");
        assertThat(confirmation.getRefused(0).getError().getMetadataMap()).containsEntry("leader", "2");
        assertThat(sum(QueueStatus::firstUnfinishedOffset)).isEqualTo(1);
    }

    @Test
    void shouldNameTheLeaderOfAPartitionThatHasMoved() {
        node.fill(0, 1, 10);
        Worker worker = new Worker().attach(0).credit(1);
        worker.take(1);

        node.leader(2);
        broker.queues.imageChanged();
        Error detached = worker.answers.next().getDetached().getError();
        Error refused = worker.attach(1).answers.next().getDetached().getError();

        assertThat(List.of(detached, refused)).allSatisfy(error -> {
            assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER);
            assertThat(error.getMetadataMap()).containsEntry("leader", "2");
        });
    }

    @Test
    void shouldNeedReadOnTheGroupForTheStreamAndOnTheTopicForAPartition() {
        node.security.enforce();
        assertThat(new Worker().answers.error().getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED);

        node.security.allow("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, QUEUE);

        assertThat(new Worker()
                        .attach(0)
                        .answers
                        .next()
                        .getDetached()
                        .getError()
                        .getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
    }

    @Test
    void shouldEndAStreamThatBreaksTheProtocol() {
        var call = server.channel.newCall(QueueServiceGrpc.getWorkMethod(), CallOptions.DEFAULT);
        Answers<WorkResponse> unstarted = Answers.start(call, 1);
        call.sendMessage(WorkRequest.newBuilder().setAttach(partition(0)).build());
        Worker restarted = new Worker().send(WorkRequest.newBuilder().setStart(StartWork.getDefaultInstance()));
        Worker tooMany = new Worker();
        tooMany.sendAcks(1, Collections.nCopies(WorkStream.RANGES_PER_MESSAGE_MAX + 1, AckRange.getDefaultInstance()));

        assertThat(unstarted.error().getMessage()).isEqualTo("the first message of a Work stream must set start");
        assertThat(restarted.answers.error().getMessage()).contains("after the first");
        assertThat(tooMany.answers.error().getMessage()).contains("4096 ranges, but has 4097");
        assertThat(new Worker().credit(0).answers.error().getMessage()).contains("must not be 0");
    }

    @Test
    void shouldAcquireOnlyWhatAClientReadsAndContinueWhenItDoes() {
        node.fill(0, 100, 100_000);
        Worker idle = new Worker(0).attach(0).credit(100);
        soon(() -> sum(status -> status.records().acquired()) > 0);

        // Another worker gets most records, although the first one has credit for all.
        new Worker().attach(0).credit(60).take(60);
        idle.call.request(Integer.MAX_VALUE);

        assertThat(idle.take(40)).isNotEmpty();
    }

    @Test
    void shouldKeepChargingTheBatchesThatAHalfClosedClientHasNotRead() {
        node.fill(0, 20, 100_000);
        Worker idle = new Worker(0).attach(0).credit(10);
        soon(() -> sum(status -> status.records().acquired()) == 10);
        idle.call.halfClose();
        soon(() -> sum(QueueStatus::workers) == 0);
        broker.queues.parts.cores().closeUnused(any -> true).join();

        soon(() -> node.readBudget().usedBytes() >= 100_000);
        idle.call.request(Integer.MAX_VALUE);

        assertThat(idle.answers.status().isOk()).isTrue();
        soon(() -> node.readBudget().usedBytes() == 0);
    }

    @Test
    void shouldAnswerMoreAcknowledgementsThanMayBeUnconfirmed() {
        node.fill(0, 1, 10);
        Worker worker = new Worker().attach(0).credit(1);
        AckRange accept = range(worker.take(1).get(0).getGrant(), AckAction.ACK_ACTION_ACCEPT)
                .build();
        int count = 3 * WorkStream.UNCONFIRMED_MESSAGES_MAX;

        LongStream.range(0, count).forEach(number -> worker.sendAcks(number, List.of(accept)));

        assertThat(LongStream.range(0, count)
                        .mapToObj(any -> worker.answers.next().getConfirmation()))
                .allMatch(confirmation -> confirmation.getRefusedCount() == 0)
                .extracting(WorkConfirmation::getNumber)
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldCopyARecordThatAUnaryWorkerRejectsToTheDeadLetterTopic() throws Exception {
        node.addTopic("dlq", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        configure(Map.of("errors.deadletterqueue.topic.name", "dlq"));
        node.fill(0, 1, 10);
        var queues = QueueServiceGrpc.newBlockingStub(server.channel);

        ReceivedRecord received = queues.receive(receive()).getRecords(0);
        var reject = AcknowledgeRequest.newBuilder().setQueue(QUEUE);
        reject.addAcknowledgementsBuilder()
                .setReceipt(received.getReceipt())
                .setAction(AckAction.ACK_ACTION_REJECT)
                .setReason("no such mailbox");
        assertThat(queues.acknowledge(reject.build()).getResults(0).hasError()).isFalse();

        var read = ReadRequest.newBuilder().setTopic("dlq").setMaxWaitMs(20_000);
        assertThat(RecordServiceGrpc.newBlockingStub(server.channel)
                        .read(read.build())
                        .getRecordsList())
                .singleElement()
                .satisfies(letter -> assertThat(letter.toString()).contains("no such mailbox"));
    }

    @Test
    void shouldStopWaitingForAReceiveThatIsCancelledOrWhoseNodeStops() {
        var cancelled = server.channel.newCall(QueueServiceGrpc.getReceiveMethod(), CallOptions.DEFAULT);
        var stopped = server.channel.newCall(QueueServiceGrpc.getReceiveMethod(), CallOptions.DEFAULT);
        Answers.start(cancelled, 1);
        Answers<ReceiveResponse> answers = Answers.start(stopped, 1);
        for (var call : List.of(cancelled, stopped)) {
            call.sendMessage(receive());
            call.halfClose();
        }
        soon(() -> sum(QueueStatus::workers) == 2 * TestDataPlane.PARTITIONS);

        cancelled.cancel("the client has lost interest", null);
        soon(() -> sum(QueueStatus::workers) == TestDataPlane.PARTITIONS);
        services.close();

        assertThat(answers.next().getRecordsList()).isEmpty();
    }

    private void configure(Map<String, String> configs) {
        var all = new HashMap<>(configs);
        all.put("queue.backoff.ms", "0");
        node.image.plus(new MetadataRecord.GroupConfigRecord(QUEUE, GroupConfig.nativeWith(all)));
        broker.queues.imageChanged();
    }

    private static ReceiveRequest receive() {
        return ReceiveRequest.newBuilder()
                .setQueue(QUEUE)
                .setTopic(TestDataPlane.NAME)
                .setMaxWaitMs(30_000)
                .build();
    }

    private GrantedRange nextRange() {
        return new Worker().attach(0).credit(1).take(1).get(0).getGrant().getRanges(0);
    }

    private static GrantedRange granted(long offset, int deliveryCount) {
        return GrantedRange.newBuilder()
                .setFirstOffset(offset)
                .setLastOffset(offset)
                .setDeliveryCount(deliveryCount)
                .build();
    }

    private static WorkPartition.Builder partition(int number) {
        return WorkPartition.newBuilder().setTopicId(TOPIC).setPartition(number);
    }

    /** Covers a grant whose records are consecutive. */
    private static AckRange.Builder range(WorkGrant grant, AckAction action) {
        List<Long> offsets = offsets(grant);
        return AckRange.newBuilder()
                .setTopicId(TOPIC)
                .setPartition(grant.getPartition())
                .setFirstOffset(offsets.get(0))
                .setLastOffset(offsets.get(offsets.size() - 1))
                .setReceipt(grant.getReceipt())
                .setAction(action);
    }

    private static List<Long> offsets(WorkGrant grant) {
        return grant.getRangesList().stream()
                .flatMapToLong(range -> LongStream.rangeClosed(range.getFirstOffset(), range.getLastOffset()))
                .boxed()
                .toList();
    }

    private static List<Long> storedOffsets(WorkResponse grant) {
        List<Long> offsets = new ArrayList<>();
        BatchReader.of(grant.getBatches().asReadOnlyByteBuffer(), 1 << 20)
                .forEachRemaining(record -> offsets.add(record.offset()));
        return offsets;
    }

    private long sum(ToLongFunction<QueueStatus> field) {
        return broker.queues.parts.cores().statuses(any -> true).join().values().stream()
                .mapToLong(field)
                .sum();
    }

    private static void soon(Callable<Boolean> condition) {
        Polling.soon().until(condition);
    }

    /** A started stream on a connection of its own. */
    private final class Worker {
        static final int LOCK_MILLIS = 90_000;

        final ClientCall<WorkRequest, WorkResponse> call = server.newChannel()
                .newCall(QueueServiceGrpc.getWorkMethod(), CallOptions.DEFAULT.withMaxInboundMessageSize(4 << 20));
        final Answers<WorkResponse> answers;

        Worker() {
            this(Integer.MAX_VALUE);
        }

        Worker(int responses) {
            answers = Answers.start(call, responses);
            var start = StartWork.newBuilder().setQueue(QUEUE).setLockMs(LOCK_MILLIS);
            send(WorkRequest.newBuilder().setStart(start));
        }

        Worker send(WorkRequest.Builder request) {
            call.sendMessage(request.build());
            return this;
        }

        Worker attach(int number) {
            return send(WorkRequest.newBuilder().setAttach(partition(number)));
        }

        Worker credit(int records) {
            return send(
                    WorkRequest.newBuilder().setCredit(WorkCredit.newBuilder().setRecords(records)));
        }

        void sendAcks(long number, List<AckRange> ranges) {
            send(WorkRequest.newBuilder()
                    .setAcks(WorkAcks.newBuilder().setNumber(number).addAllRanges(ranges)));
        }

        /** The next response must be the confirmation. */
        WorkConfirmation acknowledge(AckRange.Builder... ranges) {
            sendAcks(1, Arrays.stream(ranges).map(AckRange.Builder::build).toList());
            WorkResponse response = answers.next();
            assertThat(response.getResponseCase()).isEqualTo(WorkResponse.ResponseCase.CONFIRMATION);
            return response.getConfirmation();
        }

        /** The next responses must be grants of exactly this many records. */
        List<WorkResponse> take(int records) {
            List<WorkResponse> grants = new ArrayList<>();
            int taken = 0;
            while (taken < records) {
                WorkResponse response = answers.next();
                assertThat(response.hasGrant()).as("%s", response.getDetached()).isTrue();
                taken += offsets(response.getGrant()).size();
                grants.add(response);
            }
            assertThat(taken).isEqualTo(records);
            return grants;
        }
    }
}
