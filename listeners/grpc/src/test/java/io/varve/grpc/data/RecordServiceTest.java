// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GetRequest;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordHeader;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.proto.v1.RecordServiceGrpc.RecordServiceBlockingStub;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.Murmur2;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RecordServiceTest {
    @AutoClose
    private DataServer server;

    private RecordServiceBlockingStub stub;

    @BeforeEach
    void start(@TempDir Path path) {
        server = new DataServer(path);
        stub = RecordServiceGrpc.newBlockingStub(server.channel);
    }

    @Test
    void shouldGiveBackWhatWasAppendedWithKeysHeadersAndNulls() {

        AppendResponse appended = stub.append(AppendRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setPartition(1)
                .addRecords(NewRecord.newBuilder()
                        .setKeyText("k")
                        .setValueBytes(ByteString.copyFromUtf8("v"))
                        .setTimestampMs(77)
                        .addHeaders(RecordHeader.newBuilder().setKey("h").setValue(ByteString.copyFromUtf8("x")))
                        .addHeaders(RecordHeader.newBuilder().setKey("none")))
                .addRecords(NewRecord.newBuilder().setTimestampMs(78))
                .build());
        assertThat(appended.getPartition()).isEqualTo(1);
        assertThat(appended.getBaseOffset()).isZero();
        ReadResponse read = stub.read(readRequest().setPartition(1).build());
        assertThat(read.getHighWatermark()).isEqualTo(2);
        assertThat(read.getNextOffset()).isEqualTo(2);
        StoredRecord first = read.getRecords(0);
        assertThat(first.getKey().toStringUtf8()).isEqualTo("k");
        assertThat(first.getValue().toStringUtf8()).isEqualTo("v");
        assertThat(first.getTimestampMs()).isEqualTo(77);
        assertThat(first.getLeaderEpoch()).isEqualTo(TestDataPlane.EPOCH);
        assertThat(first.getHeaders(0).getValue().toStringUtf8()).isEqualTo("x");
        assertThat(first.getHeaders(1).hasValue()).isFalse();
        StoredRecord second = read.getRecords(1);
        assertThat(second.hasKey()).isFalse();
        assertThat(second.hasValue()).isFalse();
    }

    @Test
    void shouldReportARefusedAppendOnceAlsoIfItWasForwarded() {

        AppendRequest request = request("v");
        stub.append(request);
        server.node.diskFull = "the disk is full";

        assertThatThrownBy(() -> stub.append(request)).hasMessageContaining("full");
        server.node.leader(2);
        assertThatThrownBy(() -> stub.append(request)).hasMessageContaining("full");

        assertThat(server.node.refused).containsExactly("GRPC_UNARY DISK_FULL", "GRPC_UNARY DISK_FULL");
    }

    @Test
    void shouldChooseThePartitionByKeyOrInTurn() {

        for (String key : new String[] {"a", "b", "c", "d"}) {
            int expected = Murmur2.partitionOf(key.getBytes(StandardCharsets.UTF_8), TestDataPlane.PARTITIONS);
            assertThat(stub.append(appendOf("v")
                                    .setRecords(0, NewRecord.newBuilder().setKeyText(key))
                                    .build())
                            .getPartition())
                    .isEqualTo(expected);
        }
        int first = stub.append(request("x")).getPartition();
        assertThat(stub.append(request("y")).getPartition()).isNotEqualTo(first);
    }

    @Test
    void shouldPassOnWhatAnotherNodeLeadsUnlessToldNotTo() {

        server.node.leader(2);
        AppendResponse appended = stub.append(request("v"));
        ReadRequest read = readRequest().setPartition(appended.getPartition()).build();
        assertThat(stub.read(read).getRecords(0).getValue().toStringUtf8()).isEqualTo("v");
        server.node.isLeaderReachable = false;
        assertThatThrownBy(() -> stub.append(request("w")))
                .hasMessageContaining("node 1 could not forward the request to the leader, node 2");
        assertThatThrownBy(() -> stub.read(read)).hasMessageContaining("its address is not known");
        // Not passed on: what this node says by itself.
        assertThat(stub.read(read.toBuilder().setAllowForward(false).build()).getRecordsCount())
                .isEqualTo(1);
        stub.append(appendOf("x").setAllowForward(false).build());
    }

    @Test
    void shouldReadFromTheMiddleAndStopAtItsLimits() {

        AppendRequest.Builder ten =
                AppendRequest.newBuilder().setTopic(TestDataPlane.NAME).setPartition(0);
        for (int i = 0; i < 10; i++) {
            ten.addRecords(NewRecord.newBuilder().setValueText("v" + i));
        }
        stub.append(ten.build());
        ReadRequest.Builder read = readRequest().setOffset(3);
        ReadResponse three = stub.read(read.setMaxRecords(3).build());
        assertThat(three.getRecordsList().stream()
                        .map(r -> r.getValue().toStringUtf8())
                        .toList())
                .containsExactly("v3", "v4", "v5");
        assertThat(three.getNextOffset()).isEqualTo(6);
        ReadResponse small = stub.read(read.setMaxRecords(0).setMaxBytes(1).build());
        assertThat(small.getRecordsCount()).isEqualTo(1);
        ReadResponse end = stub.read(read.setOffset(10).build());
        assertThat(end.getRecordsCount()).isZero();
        assertThat(end.getNextOffset()).isEqualTo(10);
    }

    @Test
    void shouldCountWhatAFilterExcludesWhicheverNodeLeads() {

        for (String value : new String[] {"hay".repeat(1000), "Needle", "hay", "needle"}) {
            stub.append(appendOf(value).setPartition(0).build());
        }
        var read = readRequest().setMaxRecords(1);
        read.getFilterBuilder().setValueContains("needle");
        for (int leader = 1; leader <= 2; leader++) {
            server.node.leader(leader);

            ReadResponse miss = stub.read(read.setOffset(0).build());

            assertThat(miss.getRecordsList()).isEmpty();
            assertThat(miss.getNextOffset()).isEqualTo(1);
            assertThat(miss.getScannedRecords()).isEqualTo(1);
            assertThat(miss.getScannedBytes()).isGreaterThan(3000);
            assertThat(stub.read(read.setOffset(1).build()).getRecordsList())
                    .extracting(StoredRecord::getOffset)
                    .containsExactly(1L);
        }
    }

    @Test
    void shouldCountTheBatchesWithoutTheKeyTowardsTheLimits() {
        for (String keys : new String[] {"ab", "cd", "ke", "fg"}) {
            var append = AppendRequest.newBuilder().setTopic(TestDataPlane.NAME).setPartition(0);
            keys.chars().forEach(key -> append.addRecordsBuilder().setKeyText(Character.toString(key)));
            stub.append(append.build());
        }
        for (int limit = 1; limit <= 8; limit++) {
            ReadResponse read = stub.read(readRequest()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setOffset(1)
                    .setMaxRecords(limit)
                    .build());

            assertThat(read.getScannedRecords()).isBetween(1, limit);
            assertThat(read.getNextOffset()).isEqualTo(1 + read.getScannedRecords());
            assertThat(read.getRecordsCount()).isEqualTo(read.getNextOffset() > 4 ? 1 : 0);
        }
    }

    @Test
    void shouldAppendOnlyOnceAtThePositionThatGetReturns() {
        server.node.configure("key.conditions", "true");
        var get = GetRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setKey(ByteString.copyFromUtf8("ann"))
                .build();
        var append = appendOf("100");
        append.getRecordsBuilder(0)
                .setKeyText("ann")
                .addHeadersBuilder()
                .setKey("varve.if.unchanged")
                .setValue(stub.get(get).getPositionBytes());

        stub.append(append.build());

        expect(ErrorReason.ERROR_REASON_KEY_CONFLICT, () -> stub.append(append.build()));
        assertThat(stub.get(get).getRecord().getOffset()).isZero();
        assertThat(stub.get(get).getRecord().getValue().toStringUtf8()).isEqualTo("100");
    }

    @Test
    void shouldWaitForTheFirstRecordAndNotBeyondItsTime() throws Exception {

        ReadRequest patient = readRequest().setMaxWaitMs(20_000).build();
        CompletableFuture<ReadResponse> waiting = CompletableFuture.supplyAsync(() -> stub.read(patient));
        assertThat(stub.read(patient.toBuilder().setMaxWaitMs(100).build()).getRecordsCount())
                .isZero();
        // the caller's deadline is shorter than its wait: an answer comes all the same
        assertThat(stub.withDeadlineAfter(3, TimeUnit.SECONDS).read(patient).getRecordsCount())
                .isZero();
        assertThat(waiting).isNotDone();
        stub.append(appendOf("now").setPartition(0).build());
        assertThat(waiting.get(10, TimeUnit.SECONDS).getRecords(0).getValue().toStringUtf8())
                .isEqualTo("now");
    }

    @Test
    void shouldRefuseMistakesWithTheirReason() {

        AppendRequest good = request("v");
        expect(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                () -> stub.append(good.toBuilder().setTopic("nope").build()));
        expect(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                () -> stub.append(good.toBuilder().setPartition(9).build()));
        expect(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                () -> stub.append(good.toBuilder().clearRecords().build()));
        expect(
                ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                () -> stub.append(good.toBuilder().setAcksValue(7).build()));
        expect(
                ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                () -> stub.append(request("v".repeat(TestDataPlane.TOPIC_MAX_BATCH))));
        server.node.diskFull = "the disk has 1 byte free";
        expect(ErrorReason.ERROR_REASON_DISK_FULL, () -> stub.append(good));
        ReadRequest read = readRequest().build();
        expect(
                ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION,
                () -> stub.read(read.toBuilder().setTopic("nope").build()));
        expect(
                ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE,
                () -> stub.read(read.toBuilder().setOffset(5).build()));
        expect(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                () -> stub.read(read.toBuilder().setOffset(-5).build()));
        expect(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                () -> stub.read(read.toBuilder().setMaxBytes(-5).build()));
    }

    @Test
    void shouldNameTheRecordThatARequestIsRefusedFor() {

        NewRecord good = NewRecord.newBuilder().setKeyText("a").build();
        AppendRequest large = appendOf("v")
                .setRecords(0, good)
                .addRecords(good.toBuilder().setKeyText("b").setValueText("v".repeat(TestDataPlane.TOPIC_MAX_BATCH)))
                .build();
        assertThatThrownBy(() -> stub.append(large)).hasMessageContaining("record 2 of 2, key 'b'");
        AppendRequest withoutKey = appendOf("v")
                .setRecords(0, good)
                .addRecords(NewRecord.newBuilder().setValueText("v"))
                .build();
        stub.append(withoutKey);
        server.node.configure("cleanup.policy", "compact");
        for (int leader = 1; leader <= 2; leader++) { // the leader may be a node that does not know of this
            server.node.leader(leader);
            expect(ErrorReason.ERROR_REASON_INVALID_RECORD, () -> stub.append(withoutKey));
            assertThatThrownBy(() -> stub.append(withoutKey)).hasMessageContaining("record 2 of 2, without a key");
        }
        stub.append(appendOf("v").setRecords(0, good).build());
    }

    @Test
    void shouldAnswerAcksNoneWithoutAnOffset() {

        assertThat(stub.append(appendOf("v").setAcks(Acks.ACKS_NONE).build()).getBaseOffset())
                .isEqualTo(-1);
    }

    @Test
    void shouldAnswerIndeterminateWhenTheCallersDeadlineComesFirst() {

        server.node.disk.pause();
        assertThatThrownBy(
                        () -> stub.withDeadlineAfter(300, TimeUnit.MILLISECONDS).append(request("v")))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED));
    }

    private static AppendRequest request(String value) {
        return appendOf(value).build();
    }

    private static AppendRequest.Builder appendOf(String value) {
        return AppendRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .addRecords(NewRecord.newBuilder().setValueText(value));
    }

    private static ReadRequest.Builder readRequest() {
        return ReadRequest.newBuilder().setTopic(TestDataPlane.NAME);
    }

    private static void expect(ErrorReason reason, ThrowingCallable call) {
        assertThatThrownBy(call).satisfies(failure -> {
            Error error = ErrorReasons.fromThrowable(failure).orElseThrow(() -> new AssertionError(failure));
            assertThat(error.getReason()).isEqualTo(reason);
        });
    }

    /** Behind a batch that takes long to decode comes one that takes no time, and both are delivered at once. */
    @Test
    @Tag("slow")
    void shouldBeginAtTheOffsetThatWasAskedForWhicheverDeliveryIsDecodedFirst() {

        stub.append(appendOf("v")
                .setPartition(0)
                .addAllRecords(Collections.nCopies(4_000, NewRecord.getDefaultInstance()))
                .build());
        stub.append(appendOf("v".repeat(30_000)).setPartition(0).build());
        ReadRequest read =
                readRequest().setMaxRecords(5_000).setMaxBytes(50_000).build();

        for (int i = 0; i < 100; i++) {
            assertThat(stub.read(read).getRecords(0).getOffset()).isZero();
        }
    }
}
