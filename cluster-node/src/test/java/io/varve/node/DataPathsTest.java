// SPDX-License-Identifier: Apache-2.0
package io.varve.node;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.varve.broker.data.RefusedBatches;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Secrets;
import io.varve.grpc.GrpcListener;
import io.varve.grpc.call.CallInterceptor;
import io.varve.grpc.data.DataServices;
import io.varve.kafka.fixture.RecordRequests;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.node.metrics.CallMetrics;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ProduceRequest;
import io.varve.proto.v1.ProduceResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ServerFactory;
import io.varve.transport.ServerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** One table of ACL, quota, metric and audit cases, on each path that records take into and out of a node. */
@Timeout(60)
@ParameterizedClass
@EnumSource(value = RefusedBatches.Path.class, mode = EnumSource.Mode.EXCLUDE, names = "HTTP")
class DataPathsTest {
    private static final String USER = "ANONYMOUS";
    private static final String OK = "NONE";
    private static final String DENIED = "TOPIC_AUTHORIZATION_FAILED";
    private static final int VALUE_BYTES = 10_000;

    private static final ByteString TOPIC_ID = Uuids.toBytes(TestDataPlane.TOPIC);

    /** @param error the error's name, which is the same in both protocols */
    private record Result(String error, int throttleMillis) {}

    @Parameter
    RefusedBatches.Path path;

    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private TestDataListener kafka;
    private TestDataPlane node;
    private GrpcListener grpc;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        CallMetrics calls = new CallMetrics(metrics);
        kafka = new TestDataListener(directory, new TestDataPlane.Setup(), calls);
        node = kafka.node;
        var services = new DataServices(node.plane).definitions();
        grpc = GrpcListener.start(
                ListenerSocket.plain(new InetSocketAddress("127.0.0.1", 0)),
                services,
                new CallInterceptor(
                        new ListenerPolicy("public", false, false),
                        node.security.authentication,
                        new LongAdder(),
                        services,
                        calls),
                new ServerFactory(
                        node.eventLoops,
                        ServerSettings.forBatchesUpTo(TestDataPlane.MAX_BATCH),
                        node.plane.resources().calls()));
        channel = Grpc.newChannelBuilder("127.0.0.1:" + grpc.port(), InsecureChannelCredentials.create())
                .build();
    }

    @AfterEach
    void stop() throws Exception {
        channel.shutdownNow();
        grpc.close();
        kafka.close();
    }

    @Test
    void shouldMeasureWhatIsAllowedAndAuditNothing() throws Exception {
        allow(Operation.OPERATION_WRITE);
        allow(Operation.OPERATION_READ);

        assertThat(List.of(produce(), consume())).containsOnly(new Result(OK, 0));

        assertThat(List.of(node.timedAppends.get(), node.timedReads.get())).containsExactly(1, 1);
        await().untilAsserted(() -> assertThat(List.of(bytes("received"), bytes("sent")))
                .allMatch(bytes -> bytes > VALUE_BYTES && bytes < VALUE_BYTES + 200));
        assertThat(node.security.audit).isEmpty();
        assertThat(node.refused).isEmpty();
    }

    @Test
    void shouldRefuseCountAndAuditAWriteWithoutPermissionAndChargeNoQuota() throws Exception {
        allow(Operation.OPERATION_READ);
        node.security.quota(USER, 100, 0);

        assertThat(produce()).isEqualTo(new Result(DENIED, 0));

        assertThat(node.partition(0).highWatermark()).isZero();
        assertThat(node.refused).containsExactly(path + " " + DENIED);
        assertAudited("refused", "write");
    }

    @Test
    void shouldRefuseAndAuditAReadWithoutPermission() throws Exception {
        allow(Operation.OPERATION_WRITE);
        produce();

        assertThat(consume().error()).isEqualTo(DENIED);

        assertThat(node.timedReads).hasValue(0);
        assertAudited("refused", "read");
    }

    @Test
    void shouldAllowAndAuditAMissingPermissionWhileAclsAreObserved() throws Exception {
        node.image.plus(new AccessModeRecord(AccessMode.OBSERVE, Secrets.draw()));

        assertThat(produce().error()).isEqualTo(OK);
        assertAudited("would-refuse", "write");
        node.security.audit.clear();
        assertThat(consume().error()).isEqualTo(OK);
        assertAudited("would-refuse", "read");
    }

    @Test
    void shouldChargeOnlyTheProduceQuotaForAWrite() throws Exception {
        node.security.quota(USER, VALUE_BYTES / 10, 10L * VALUE_BYTES);

        assertThat(produce()).matches(result -> result.error().equals(OK) && result.throttleMillis() > 0);
        assertThat(consume()).isEqualTo(new Result(OK, 0));
    }

    @Test
    void shouldChargeOnlyTheConsumeQuotaForARead() throws Exception {
        node.security.quota(USER, 10L * VALUE_BYTES, VALUE_BYTES / 10);

        assertThat(produce()).isEqualTo(new Result(OK, 0));
        assertThat(consume()).matches(result -> result.error().equals(OK) && result.throttleMillis() > 0);
    }

    @Test
    void shouldReportTheThrottleOfAFillingDiskAndCountItsRefusals() throws Exception {
        node.throttleMillis = 7;
        assertThat(produce()).isEqualTo(new Result(OK, 7));

        node.diskFull = "the disk is full";

        assertThat(produce().error()).isNotEqualTo(OK);
        assertThat(node.refused).containsExactly(path + " DISK_FULL");
        assertThat(node.timedAppends).hasValue(1);
    }

    private void allow(Operation operation) {
        node.security.enforce().allow(USER, operation, Resource.RESOURCE_TOPIC, NAME);
    }

    private void assertAudited(String event, String operation) {
        assertThat(node.security.audit)
                .singleElement()
                .asString()
                .contains(
                        "\"event\":\"" + event + "\"",
                        "\"principal\":\"User:" + USER + "\"",
                        "\"address\":\"127.0.0.1\"",
                        "\"operation\":\"" + operation + "\"",
                        "\"name\":\"" + NAME + "\"");
    }

    private double bytes(String direction) {
        return metrics.find("varve.batches." + direction + ".bytes").counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    private Result produce() throws Exception {
        byte[] batch = TestBatch.of(1, VALUE_BYTES);
        return switch (path) {
            case HTTP -> throw new AssertionError("HTTP reports no throttle time; see HttpListenerTest");
            case KAFKA -> {
                var response = kafka.connect().ask((short) 11, RecordRequests.produce(NAME, ByteBuffer.wrap(batch)));
                yield result(RecordRequests.produced(response).errorCode(), response.throttleTimeMs());
            }
            case GRPC_STREAM -> {
                var request = ProduceRequest.newBuilder()
                        .setNumber(1)
                        .setTopicId(TOPIC_ID)
                        .setAcks(Acks.ACKS_ALL)
                        .setBatch(ByteString.copyFrom(batch));
                ProduceResponse response = first(ProduceServiceGrpc.getProduceMethod(), request.build());
                yield result(response.getResults(0).getError(), response.getThrottleMs());
            }
            case GRPC_UNARY -> {
                var request = AppendRequest.newBuilder()
                        .setTopic(NAME)
                        .setPartition(0)
                        .addRecords(NewRecord.newBuilder().setValueBytes(ByteString.copyFrom(new byte[VALUE_BYTES])));
                yield unary(() -> RecordServiceGrpc.newBlockingStub(channel)
                        .append(request.build())
                        .getThrottleMs());
            }
        };
    }

    private Result consume() throws Exception {
        return switch (path) {
            case HTTP -> throw new AssertionError("HTTP reports no throttle time; see HttpListenerTest");
            case KAFKA -> {
                var response = kafka.connect().ask((short) 12, RecordRequests.fetch(NAME, 0));
                yield result(RecordRequests.fetched(response).errorCode(), response.throttleTimeMs());
            }
            case GRPC_STREAM -> {
                var add = AddPartition.newBuilder().setTopicId(TOPIC_ID).setCreditBytes(1);
                SubscribeResponse response = first(
                        ConsumeServiceGrpc.getSubscribeMethod(),
                        SubscribeRequest.newBuilder().setAdd(add).build());
                yield result(response.getError(), response.getThrottleMs());
            }
            case GRPC_UNARY ->
                unary(() -> RecordServiceGrpc.newBlockingStub(channel)
                        .read(ReadRequest.newBuilder().setTopic(NAME).build())
                        .getThrottleMs());
        };
    }

    private <Q, R> R first(MethodDescriptor<Q, R> method, Q request) throws Exception {
        var stream = ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
        stream.write(request);
        return stream.read();
    }

    private static Result unary(IntSupplier call) {
        try {
            return new Result(OK, call.getAsInt());
        } catch (StatusRuntimeException e) {
            return result(ErrorReasons.fromThrowable(e).orElseThrow(), 0);
        }
    }

    private static Result result(Error error, int throttleMillis) {
        return new Result(error.getMessage().isEmpty() ? OK : ErrorReasons.name(error.getReason()), throttleMillis);
    }

    private static Result result(short kafkaCode, int throttleMillis) {
        return new Result(Errors.forCode(kafkaCode).name(), throttleMillis);
    }
}
