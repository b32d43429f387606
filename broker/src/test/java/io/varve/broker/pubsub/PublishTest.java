// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.broker.fixture.TestProducer.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.data.AppendOptions;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.PartitionQueries.Position;
import io.varve.broker.data.PartitionQueries.Target;
import io.varve.broker.data.ReadSession;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.proto.v1.PublishResult;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.Record;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.Murmur2;
import io.varve.transport.ProduceBatch;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Closing the node checks that no memory stays charged. */
@Timeout(60)
class PublishTest {
    private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f", "g", "h");

    private TestDataPlane node;
    private TestBroker broker;
    private Caller alice;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new TestDataPlane(directory);
        broker = new TestBroker(node);
        alice = node.security.user("alice");
    }

    @AfterEach
    void stop() {
        broker.close();
        node.close();
    }

    /** Each call gets a new instance, as if it had reached another node. */
    private PubSub anyNode() {
        return new PubSub(
                node.plane, broker.broker.groups(), broker.broker.admin().autoCreator());
    }

    private ByteString open(String topic) {
        return anyNode()
                .openPublisher(
                        alice, OpenPublisherRequest.newBuilder().setTopic(topic).build())
                .join()
                .getToken();
    }

    private static Record.Builder record(String value) {
        return Record.newBuilder().setValue(ByteString.copyFromUtf8(value));
    }

    private static PublishRequest.Builder keyed(ByteString token, String value) {
        var request = PublishRequest.newBuilder().setTopic(NAME).setToken(token);
        KEYS.forEach(key -> request.addRecords(record(value).setKey(ByteString.copyFromUtf8(key))));
        return request;
    }

    private CompletableFuture<PublishResponse> send(Caller caller, PublishRequest.Builder request) {
        return anyNode().publish(caller, request.build());
    }

    private PublishResponse publish(PublishRequest.Builder request) {
        return send(alice, request).join();
    }

    private long stored() {
        return IntStream.range(0, TestDataPlane.PARTITIONS)
                .mapToObj(partition -> new Target(NAME, partition, 0))
                .mapToLong(target -> node.plane
                        .queries()
                        .offset(Caller.cluster(), target, Position.LATEST)
                        .join()
                        .offset())
                .sum();
    }

    private StoredRecord read(PublishResult result) {
        try (ReadSession reads = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var request = ReadRequest.newBuilder().setTopic(NAME).setPartition(result.getPartition());
            return reads.read(request.setOffset(result.getOffset()).build())
                    .join()
                    .getRecords(0);
        }
    }

    @Test
    void shouldRouteEachRecordByItsKeyAndReturnItsOffset() {
        node.leader(1, 2);
        RecordHeader header = RecordHeader.newBuilder().setKey("trace").build();
        PublishRequest.Builder request = keyed(open(NAME), "v");
        request.getRecordsBuilder(3).addHeaders(header).setTimestampMs(1234).clearValue();

        List<PublishResult> results = publish(request).getResultsList();

        assertThat(results).extracting(PublishResult::getPartition).contains(0, 1);
        for (int i = 0; i < KEYS.size(); i++) {
            assertThat(results.get(i).getPartition())
                    .isEqualTo(Murmur2.partitionOf(KEYS.get(i).getBytes(StandardCharsets.UTF_8), 2));
            assertThat(read(results.get(i)).getKey().toStringUtf8()).isEqualTo(KEYS.get(i));
        }
        assertThat(read(results.get(3)))
                .returns(List.of(header), StoredRecord::getHeadersList)
                .returns(1234L, StoredRecord::getTimestampMs)
                .returns(false, StoredRecord::hasValue);
    }

    @Test
    void shouldStoreARepeatedRequestOnceAndEqualRecordsUnderTheNextTokenAgain() {
        PublishRequest.Builder request = keyed(open(NAME), "v").addRecords(record("without a key"));

        PublishResponse first = publish(request);

        assertThat(publish(request)).isEqualTo(first);
        assertThat(stored()).isEqualTo(9);
        PublishResponse second = publish(request.setToken(first.getToken()));
        assertThat(stored()).isEqualTo(18);
        assertThat(second.getResults(8).getPartition())
                .isNotEqualTo(first.getResults(8).getPartition());
    }

    @Test
    void shouldFailWithUnavailableAfterAPartialSuccessAndStoreOnlyTheRestOnTheRetry() {
        PublishRequest.Builder request = keyed(open(NAME), "v");
        node.leader(1, 2);
        node.isLeaderReachable = false;

        Error error = refusal(() -> send(alice.during("Publish", "", Duration.ofMillis(400)), request));
        assertThat(ErrorReasons.grpcCodeName(error.getReason())).isEqualTo("UNAVAILABLE");
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_INDETERMINATE);
        soon().until(() -> node.partition(0).highWatermark() > 0);
        node.isLeaderReachable = true;

        assertThat(publish(request).getFailed()).isZero();
        assertThat(stored()).isEqualTo(KEYS.size());
    }

    @Test
    void shouldWaitForANewLeaderWithinTheCall() {
        node.leader(2);
        node.isLeaderReachable = false;

        CompletableFuture<PublishResponse> response = send(alice, keyed(open(NAME), "v"));
        soon().until(() -> node.peers.called.size() > 2);
        node.leader(1);

        assertThat(response.join().getFailed()).isZero();
        assertThat(stored()).isEqualTo(KEYS.size());
    }

    @Test
    void shouldRouteARetryAsItsFirstAttemptAlthoughPartitionsWereAdded() {
        ByteString beforeGrowth = new PublishToken(new UUID(1, 2), 0, TestDataPlane.TOPIC, 1, 0).encode();

        PublishResponse first = publish(keyed(beforeGrowth, "v"));

        assertThat(first.getResultsList())
                .extracting(PublishResult::getPartition)
                .containsOnly(0);
        assertThat(publish(keyed(beforeGrowth, "v"))).isEqualTo(first);
        assertThat(publish(keyed(first.getToken(), "w")).getResultsList())
                .extracting(PublishResult::getPartition)
                .contains(0, 1);
    }

    @Test
    void shouldFailWithUnavailableForAPartitionThatOnlyTheTokensNodeKnowsYet() {
        ByteString ahead = new PublishToken(new UUID(1, 2), 0, TestDataPlane.TOPIC, 3, 2).encode();
        var request = PublishRequest.newBuilder().setTopic(NAME).setToken(ahead).addRecords(record("v"));

        Error error = refusal(() -> send(alice.during("Publish", "", Duration.ofMillis(300)), request));

        assertThat(ErrorReasons.grpcCodeName(error.getReason())).isEqualTo("UNAVAILABLE");
    }

    @Test
    void shouldRefuseTheTokenOfADeletedTopicAndRouteANewPublisherByTheRecreatedOne() {
        ByteString ofSixPartitions = new PublishToken(new UUID(1, 2), 7, new UUID(3, 4), 6, 5).encode();

        Error error = refusal(() -> send(alice, keyed(ofSixPartitions, "v")));

        assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID);
        assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
        assertThat(error.getHint()).contains("OpenPublisher");
        assertThat(publish(keyed(open(NAME), "v")).getFailed()).isZero();
        assertThat(stored()).isEqualTo(KEYS.size());
    }

    @Test
    void shouldNotWaitForALeaderWhileTheProduceBudgetIsScarce() {
        node.leader(2);
        node.isLeaderReachable = false;
        MemoryBudget.Account others = node.produceBudget().open(() -> alice, () -> {});
        long half = node.produceBudget().limitBytes() / 2;
        others.charge(half);

        Error error = refusal(() -> send(alice, keyed(open(NAME), "v")));
        others.release(half);

        assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(node.peers.called).hasSize(1);
    }

    @Test
    void shouldRefuseAUsedTokenInsteadOfTakingOtherRecordsForDuplicates() {
        ByteString token = open(NAME);
        ByteString next = publish(keyed(token, "v")).getToken();

        assertThat(refusal(() -> send(alice, keyed(token, "w"))).getMessage())
                .contains("already used for other records");
        publish(keyed(next, "w"));
        assertThat(refusal(() -> send(alice, keyed(token, "v"))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_PRODUCER_EPOCH);
        assertThat(stored()).isEqualTo(2L * KEYS.size());
    }

    @Test
    void shouldContinueUnderAnotherProducerIdAfterTheLastEpoch() {
        ByteString token = new PublishToken(new UUID(1, 2), Short.MAX_VALUE, TestDataPlane.TOPIC, 2, 0).encode();

        publish(keyed(publish(keyed(token, "v")).getToken(), "v"));

        assertThat(stored()).isEqualTo(2L * KEYS.size());
    }

    @Test
    void shouldLetNoOtherPrincipalOrProtocolFenceAPublisher() {
        ByteString token = open(NAME);
        Caller bob = node.security.user("bob");
        send(bob, keyed(send(bob, keyed(token, "v")).join().getToken(), "w")).join();
        long producerId = PublishToken.decode(token).producerId(alice.principal());
        byte[] forged = TestBatch.idempotent(producerId, Short.MAX_VALUE, 0, 1, 10);
        var batch = new ProduceBatch(0, TestDataPlane.TOPIC, 0, 0, Acks.ACKS_ALL, 0, node.buffer(forged));

        assertThat(refusal(() -> TestProducer.append(node, bob, batch, AppendOptions.DEFAULT))
                        .getMessage())
                .contains("is reserved for the cluster");
        assertThat(publish(keyed(token, "v")).getFailed()).isZero();
        assertThat(stored()).isEqualTo(3L * KEYS.size());
    }

    @Test
    void shouldNotLetATokenReachAnotherTopicThanTheAuthorizedOne() throws Exception {
        node.addTopic("own", 1, Map.of());
        ByteString ofOrders = open(NAME);
        node.security.enforce().allow("alice", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "own");

        assertThat(refusal(() -> send(alice, keyed(ofOrders, "v"))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        assertThat(refusal(() -> send(alice, keyed(ofOrders, "v").setTopic("own")))
                        .getMessage())
                .contains("the token is for another topic than own");
        assertThat(stored() + node.partition("own").highWatermark()).isZero();
    }

    @Test
    void shouldReportARefusedBatchForEachOfItsRecordsAndStoreTheOthers() {
        PublishRequest.Builder request = keyed(open(NAME), "v");
        request.getRecordsBuilder(0).setValue(ByteString.copyFrom(new byte[TestDataPlane.TOPIC_MAX_BATCH]));

        PublishResponse response = publish(request);

        int refused = response.getResults(0).getPartition();
        assertThat(response.getResultsList())
                .allSatisfy(result -> assertThat(result.getError().getReason())
                        .isEqualTo(
                                result.getPartition() == refused
                                        ? ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE
                                        : ErrorReason.ERROR_REASON_UNSPECIFIED));
        assertThat(response.getResults(0).getError().getHint()).contains("max.message.bytes");
        assertThat(response.getFailed()).isEqualTo(KEYS.size() - stored()).isLessThan(KEYS.size());
        assertThat(node.refused).containsExactly("GRPC_UNARY MESSAGE_TOO_LARGE");
        assertThat(publish(keyed(response.getToken(), "v")).getFailed()).isZero();
    }

    @Test
    void shouldKeepTheErrorsOfTheLargestRequestBelowTheClientsMessageLimit() {
        var request = PublishRequest.newBuilder().setTopic(NAME).setToken(open(NAME));
        IntStream.range(0, PubSub.RECORDS_MAX).forEach(i -> request.addRecords(record("x".repeat(60))));

        PublishResponse response = publish(request);

        assertThat(response.getFailed()).isEqualTo(PubSub.RECORDS_MAX);
        assertThat(response.getSerializedSize()).isLessThan(1 << 20);
    }

    @Test
    void shouldRefuseARecordWithoutAKeyInACompactedTopic() {
        node.configure("cleanup.policy", "compact");

        Error error = refusal(() -> send(alice, keyed(open(NAME), "v").addRecords(record("without a key"))));

        assertThat(error.getMessage()).contains("record 9 of 9 has no key, but the topic is compacted");
        assertThat(stored()).isZero();
    }

    @Test
    void shouldNameTheMistakesOfANewCaller() {
        ByteString token = open(NAME);

        assertThat(refusal(() -> send(alice, keyed(ByteString.EMPTY, "v"))).getHint())
                .contains("OpenPublisher");
        assertThat(refusal(() -> send(alice, keyed(token.substring(1), "v"))).getMessage())
                .contains("not issued");
        assertThat(refusal(() -> send(alice, keyed(token, "v").addRecords(Record.getDefaultInstance())))
                        .getMessage())
                .contains("record 9 of 9 has no key, value or header");
        Caller hurried = alice.during("Publish", "", Duration.ofMillis(500));
        assertThat(refusal(() -> send(hurried, keyed(token, "v").setPartition(2)))
                        .getMessage())
                .contains("has partitions 0 to 1, not 2");
        var missing = OpenPublisherRequest.newBuilder().setTopic("ordres").build();
        assertThat(refusal(() -> anyNode().openPublisher(hurried, missing)).getMessage())
                .isEqualTo("there is no topic ordres");
        assertThat(stored()).isZero();
    }

    @Test
    void shouldDelayAResponseAndRefuseFurtherRequestsWhileTheQuotaIsExceeded() {
        node.security.quota("alice", 1_000, 0);

        CompletableFuture<PublishResponse> delayed = send(alice, keyed(open(NAME), "v".repeat(20_000)));
        soon().until(() -> stored() == KEYS.size() && node.produceBudget().usedBytes() == 0);

        assertThat(refusal(() -> send(alice, keyed(open(NAME), "w"))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
        assertThat(delayed).isNotDone();
    }
}
