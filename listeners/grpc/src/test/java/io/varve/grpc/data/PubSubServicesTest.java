// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.group.GroupSettings;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.DescribeGroupsRequest;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.Record;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code PubSubService} on a loopback port, over real partitions and the real coordinator. Closing the node checks that no memory stays charged. */
@Timeout(60)
class PubSubServicesTest {
    private static final String GROUP = "billing";
    private static final int READ_BUDGET_BYTES = 256 << 10;

    private TestDataPlane node;
    private TestBroker broker;
    private PubSubServices services;
    private DataServer server;

    @BeforeEach
    void start(@TempDir Path directory) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.readBudgetBytes = READ_BUDGET_BYTES;
        setup.contendedStallTimeout = Duration.ofMillis(500);
        node = new TestDataPlane(directory, setup);
        node.transactions.start();
        node.image.coordinate(GroupSettings.TOPIC);
        broker = new TestBroker(node).topics("other").withGroups(); // The first command starts the coordinator.
        services = new PubSubServices(broker.broker);
        server = new DataServer(node, List.of(services.bindService()), 64 << 10);
    }

    @AfterEach
    void stop() {
        server.closeListener();
        broker.close();
        server.close();
    }

    private final class Member extends ClientCall.Listener<ConsumeResponse> {
        final ClientCall<ConsumeRequest, ConsumeResponse> call =
                server.newChannel().newCall(PubSubServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
        final BlockingQueue<ConsumeResponse> responses = new LinkedBlockingQueue<>();
        final CompletableFuture<Status> status = new CompletableFuture<>();

        Member(ConsumeRequest.Builder first) {
            call.start(this, new Metadata());
            call.sendMessage(first.build());
        }

        @Override
        public void onMessage(ConsumeResponse response) {
            responses.add(response);
        }

        @Override
        public void onClose(Status end, Metadata trailers) {
            status.complete(end);
        }

        /** Reads and acknowledges until it has this many records, and returns their offsets. */
        List<Long> take(int records) {
            List<Long> offsets = new ArrayList<>();
            while (offsets.size() < records) {
                call.request(1);
                soon().until(() -> !responses.isEmpty() || status.isDone());
                assertThat(responses)
                        .as("the stream's status is %s", status.getNow(null))
                        .isNotEmpty();
                ConsumeResponse response = responses.remove();
                response.getRecordsList().stream().map(StoredRecord::getOffset).forEach(offsets::add);
                call.sendMessage(
                        ConsumeRequest.newBuilder().setAck(response.getAck()).build());
            }
            return offsets;
        }

        Status end() {
            call.request(1 << 20);
            return status.join();
        }
    }

    private static ConsumeRequest.Builder first() {
        return ConsumeRequest.newBuilder().setGroup(GROUP).addTopics(NAME);
    }

    private static List<Long> offsets(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    private List<Long> committed() {
        var request = FetchOffsetsRequest.newBuilder().setGroup(GROUP).build();
        return broker.broker.groups().fetchOffsets(Caller.cluster(), request).join().getOffsetsList().stream()
                .map(CommittedOffset::getOffset)
                .toList();
    }

    private int members() {
        var request = DescribeGroupsRequest.newBuilder().addGroups(GROUP).build();
        return broker.broker
                .groups()
                .describeGroups(Caller.cluster(), request)
                .join()
                .getGroups(0)
                .getMembersCount();
    }

    @Test
    void shouldFollowTheLeaderAndCommitAndLeaveWhenTheCallerClosesItsSide() {
        node.fill(0, 30, 100);
        Member member = new Member(first().setMaxUnackedRecords(8));
        assertThat(member.take(30)).isEqualTo(offsets(0, 30));

        node.reelect(0);
        node.leader(0, 2);
        node.router.imageChanged();
        node.fill(0, 5, 100);
        assertThat(member.take(5)).isEqualTo(offsets(30, 35));
        member.call.halfClose();

        assertThat(member.end().isOk()).isTrue();
        assertThat(committed()).startsWith(35L);
        assertThat(members()).isZero();
        assertThat(node.peers.called).contains(2);
    }

    @Test
    void shouldLeaveTheGroupWhenTheCallerCancelsAndResumeAtTheCommittedOffset() {
        node.fill(0, 3, 100);
        Member member = new Member(first());
        member.take(3);
        soon().until(() -> committed().contains(3L));

        member.call.cancel("the caller stops", null);
        soon().until(() -> members() == 0);
        node.fill(0, 2, 100);

        assertThat(new Member(first()).take(2)).isEqualTo(offsets(3, 5));
    }

    @Test
    void shouldWithholdAbortedRecordsUnlessTheCallerAsksForThem() {
        TestProducer producer = new TestProducer(node, "teller");
        producer.send(0, 10);
        producer.end(false);
        long kept = producer.send(0, 10);
        producer.end(true);

        assertThat(new Member(first()).take(1)).containsExactly(kept);
        assertThat(new Member(first().setGroup("audit").setReadUncommitted(true)).take(2))
                .containsExactly(0L, kept);
        assertThat(new Member(first().setReadCommitted(true).setReadUncommitted(true))
                        .end()
                        .getDescription())
                .contains("cannot be combined");
    }

    @Test
    void shouldCommitBehindMarkersAndAbortedRecordsWithTheirLeaderEpoch() {
        TestProducer producer = new TestProducer(node, "teller");
        producer.send(0, 10);
        producer.end(true);
        long aborted = producer.send(0, 10);
        producer.end(false);

        new Member(first()).take(1);

        soon().until(() -> committed().contains(aborted + 2));
        var request = FetchOffsetsRequest.newBuilder().setGroup(GROUP).build();
        assertThat(broker.broker
                        .groups()
                        .fetchOffsets(Caller.cluster(), request)
                        .join()
                        .getOffsetsList())
                .anyMatch(one -> one.getOffset() == aborted + 2 && one.getLeaderEpoch() > 0);
    }

    @Test
    void shouldReadCommittedRecordsButListTheHighWatermarkByDefault() {
        TestProducer producer = new TestProducer(node, "teller");
        producer.send(0, 10);
        producer.end(false);
        long open = producer.send(0, 10);
        var records = RecordServiceGrpc.newBlockingStub(server.channel);
        var read = ReadRequest.newBuilder().setTopic(NAME);
        var end = ListOffsetsRequest.newBuilder()
                .addQueries(OffsetQuery.newBuilder().setTopic(NAME).setEnd(true));

        assertThat(records.read(read.build()).getRecordsList()).isEmpty();
        assertThat(records.read(read.setIsolation(Isolation.ISOLATION_READ_UNCOMMITTED)
                                .build())
                        .getRecordsList())
                .hasSize(2);
        OffsetResult found = ConsumeServiceGrpc.newBlockingStub(server.channel)
                .listOffsets(end.build())
                .getResults(0);
        assertThat(found.getOffset()).isEqualTo(open + 1);
        assertThat(found.getPreviousEpoch()).isEqualTo(TestDataPlane.EPOCH);
        assertThat(found.getTopicId()).isEqualTo(Uuids.toBytes(TestDataPlane.TOPIC));
    }

    @Test
    void shouldEndWithTheCountAndTheResetCommandBehindTheLogStart() {
        node.fill(0, 3, 10);
        Member member = new Member(first());
        member.take(3);
        member.call.halfClose();
        member.end();
        node.fill(0, 5, 10);
        node.partition(0).trim(7).join();

        Status end = new Member(first()).end();

        assertThat(end.getCode()).isEqualTo(Status.Code.OUT_OF_RANGE);
        assertThat(end.getDescription())
                .contains(
                        "4 records of " + NAME + ":0 were deleted before group billing",
                        "reset-offsets billing -t " + NAME + " --to +0 --execute");
        assertThat(new Member(first().setSkipDeleted(true)).take(1)).containsExactly(7L);
    }

    @Test
    void shouldGiveThePartitionsOfAMemberThatStopsReadingToAnother() {
        node.fill(0, 100, 10_000);
        Member stalled = new Member(first().setAckTimeoutMs(300));
        soon().until(() -> node.readBudget().usedBytes() > 0
                && members() == 0
                && committed().contains(0L));

        assertThat(node.readBudget().usedBytes()).isLessThan(2L * READ_BUDGET_BYTES);
        assertThat(new Member(first()).take(100)).isEqualTo(offsets(0, 100));
        assertThat(stalled.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void shouldServeAReaderWhileStalledStreamsFillTheReadBudget() {
        node.fill(0, 20, 100_000);
        for (int i = 0; i < 8; i++) {
            new Member(first().setGroup("stalled-" + i));
        }
        soon().until(() -> node.readBudget().usedBytes() >= READ_BUDGET_BYTES);

        assertThat(new Member(first()).take(20)).isEqualTo(offsets(0, 20));
    }

    @Test
    void shouldStopDeliveringWhenTheAclIsRevoked() {
        node.security.enforce().allow("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, GROUP);
        assertThat(new Member(first()).end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        node.security.allow("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, NAME);
        node.fill(0, 1, 10);
        Member member = new Member(first());
        member.take(1);

        node.security.deny("ANONYMOUS", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, NAME);
        node.fill(0, 1, 10);

        assertThat(member.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(member.responses).allMatch(response -> response.getRecordsCount() == 0);
    }

    @Test
    void shouldCommitAndEndWithUnavailableWhenTheNodeShutsDown() {
        node.fill(0, 1, 10);
        Member member = new Member(first());
        member.take(1);

        services.close();

        assertThat(member.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(members()).isZero();
    }

    @Test
    void shouldPublishUpToTheLimitsOfRecordsAndHeaders() {
        var stub = PubSubServiceGrpc.newBlockingStub(server.channel);
        ByteString token = stub.openPublisher(
                        OpenPublisherRequest.newBuilder().setTopic(NAME).build())
                .getToken();
        Record record = Record.newBuilder()
                .addAllHeaders(Collections.nCopies(10, RecordHeader.getDefaultInstance()))
                .build();
        var request = PublishRequest.newBuilder()
                .setTopic(NAME)
                .setToken(token)
                .addAllRecords(Collections.nCopies(10_000, record));

        assertThat(stub.publish(request.build()).getResults(9_999).getOffset()).isEqualTo(9_999);
        request.getRecordsBuilder(0).addHeadersBuilder();
        assertThatThrownBy(() -> stub.publish(request.build()))
                .hasMessageContainingAll("INVALID_ARGUMENT", "100001 headers, but the limit is 100000");
        assertThatThrownBy(() -> stub.publish(request.addRecords(record).build()))
                .hasMessageContaining("10001 records, but the limit is 10000");
    }

    @Test
    void shouldNameWhatTheFirstRequestLacks() {
        assertThat(new Member(first().clearTopics()).end().getDescription()).contains("at least one of topics");
        assertThat(new Member(first().setMaxUnackedRecords(100_001)).end().getDescription())
                .contains("0 to 100000, but is 100001");
        assertThat(new Member(first().addTopics("ordres")).end().getCode()).isEqualTo(Status.Code.NOT_FOUND);
    }
}
