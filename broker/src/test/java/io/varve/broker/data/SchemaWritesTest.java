// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.TestSchemaIds.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSchemaIds;
import io.varve.broker.security.Caller;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.Outcome;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes to topics that validate schema ids, and to the registry's own topic (R2). */
@Timeout(60)
class SchemaWritesTest {
    private final TestSchemaIds ids = new TestSchemaIds();
    private TestDataPlane node;
    private Caller writer;
    private Appender appender;

    @BeforeEach
    void start(@TempDir Path path) {
        node = new TestDataPlane(path);
        node.plane.writer().validateWith(ids);
        node.configure(SchemaConfigs.VALUE_VALIDATION, "true");
        writer = node.security.user("writer");
        appender = node.plane.appender(writer, AppendOrigin.GRPC_STREAM, () -> {});
    }

    @AfterEach
    void stop() {
        appender.close();
        node.close();
    }

    @Test
    void shouldNameTheFirstInvalidRecordInEveryCodec() {
        for (BatchCodec codec : BatchCodec.values()) {
            append(codec, value(1), null, value(1)).join();
            Error error = error(append(codec, value(1), value(7), value(8)));
            assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD);
            assertThat(error.getMessage()).contains("record 2 of 3", "id 7", "subject orders-value");
        }
        assertThat(append(BatchCodec.NONE, value(1)).join()).isEqualTo(3L * BatchCodec.values().length);
    }

    @Test
    void shouldValidateTheSchemaThatAHeaderNamesInsteadOfTheValuesPrefix() {
        ids.known.add("orders-value " + new UUID(1, 2));

        assertThat(appendWithGuid(2).join()).isZero();
        assertThat(error(appendWithGuid(3)).getMessage()).contains(new UUID(1, 3) + ", which is not registered");
    }

    private CompletableFuture<Long> appendWithGuid(long low) {
        ByteBuffer guid =
                ByteBuffer.allocate(17).put((byte) 1).putLong(1).putLong(low).flip();
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        builder.tryAppend(1_000, null, value(1), List.of(new RecordHeader("__value_schema_id", guid)));
        return AppenderTest.append(node, appender, ByteBufUtil.getBytes(Unpooled.wrappedBuffer(builder.build())));
    }

    @Test
    void shouldRefuseAMissingIdWithoutABarrier() {
        for (byte[] value : List.of(new byte[0], new byte[4], new byte[] {1, 0, 0, 0, 1})) {
            assertThat(error(append(BatchCodec.NONE, value)).getMessage()).contains("does not begin with a zero byte");
        }
        assertThat(ids.barriers).hasValue(0);
    }

    @Test
    void shouldValidateKeysAgainstTheirOwnSubject() {
        node.configure(SchemaConfigs.KEY_VALIDATION, "true");
        assertThat(error(append(BatchCodec.NONE, value(1))).getMessage()).contains("the key of", "orders-key");

        ids.known.add("orders-key 1");
        node.codecs.pause(); // A valid, uncompressed batch does not need them.
        try (Appender other = node.plane.appender(writer, AppendOrigin.KAFKA, () -> {})) {
            assertThat(append(other, BatchCodec.NONE, new byte[1]).join()).isZero();
        }
    }

    @Test
    void shouldAnswerAUnaryAppendWithoutAcksOnlyWhenNoLaterOneCanOvertakeIt() {
        ids.barrier = new CompletableFuture<>();
        var request = AppendRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setPartition(0)
                .setAcks(Acks.ACKS_NONE)
                .addRecords(record(2));
        var second = node.plane.appends().append(writer, request.build()).thenCompose(sent -> unary(writer, 1));

        ids.known.add("orders-value 2");
        ids.barrier.complete(null);
        assertThat(second.join()).isEqualTo(1);
    }

    @Test
    void shouldSuspendOnlyItsOwnQueueUntilTheRegistryHasCaughtUp() {
        ids.barrier = new CompletableFuture<>();
        var unknown = append(BatchCodec.NONE, value(2));
        var later = append(BatchCodec.NONE, value(1));
        await().until(() -> ids.barriers.get() == 1 && node.codecs.isIdle());
        assertThat(unary(writer, 1).join()).isZero();

        ids.known.add("orders-value 2");
        ids.barrier.complete(null);
        assertThat(List.of(unknown.join(), later.join())).containsExactly(1L, 2L);
    }

    @Test
    void shouldFailWaitingBatchesRetriablyAfterOneFailedBarrier() {
        ids.barrier = CompletableFuture.failedFuture(
                new BrokerException(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE, "no leader"));
        node.codecs.pause();
        var waiting = List.of(append(BatchCodec.NONE, value(2)), append(BatchCodec.NONE, value(3)));
        node.codecs.resume();

        assertThat(waiting)
                .map(SchemaWritesTest::error)
                .allMatch(error -> error.getRetriable() && error.getOutcome() == Outcome.OUTCOME_NOT_APPLIED);
        assertThat(ids.barriers).hasValue(1);
        ids.barrier = CompletableFuture.completedFuture(null);
        assertThat(error(append(BatchCodec.NONE, value(2))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD);
    }

    @Test
    void shouldRefuseABatchThatDecompressesBeyondTheLimit() {
        assertThat(error(append(BatchCodec.ZSTD, new byte[17 << 20])).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
    }

    @Test
    void shouldValidateTheClustersUnaryAppendsButNotDeadLetters() {
        assertThat(error(unary(Caller.cluster(), 2)).getReason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD);
        try (Appender deadLetters = node.plane.appender(Caller.cluster(), AppendOrigin.DEAD_LETTER)) {
            assertThat(append(deadLetters, BatchCodec.NONE, new byte[1]).join()).isZero();
        }
    }

    @Test
    void shouldNotTrimATopicThatTheRegistryFollows() {
        node.configure("schema.registry", "follow");
        append(BatchCodec.NONE, value(1)).join();
        var trim = DeleteRecordsRequest.newBuilder();
        trim.addPartitionsBuilder().setTopic(TestDataPlane.NAME).setBeforeOffset(1);

        var result = new RecordDeletions(node.plane)
                .delete(trim.build(), Caller.DEFAULT_TIMEOUT)
                .join()
                .getResults(0);

        assertThat(result.getError().getHint()).contains("--set schema.registry=none");
    }

    @Test
    void shouldLetOnlyTheRegistryChangeATopicThatItOwns() {
        node.configure("schema.registry", "follow");
        append(BatchCodec.NONE, value(1)).join();
        node.configure("schema.registry", "own");
        var conditional = AppendIfRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setExpectedEndOffset(1)
                .addRecords(record(1))
                .build();
        var trim = DeleteRecordsRequest.newBuilder();
        trim.addPartitionsBuilder().setTopic(TestDataPlane.NAME).setBeforeOffset(1);

        try (Appender deadLetters = node.plane.appender(Caller.cluster(), AppendOrigin.DEAD_LETTER)) {
            assertThat(List.of(
                            error(append(BatchCodec.NONE, value(1))),
                            error(append(deadLetters, BatchCodec.NONE, value(1))),
                            error(unary(Caller.cluster(), 1)),
                            error(node.plane.appends().appendIf(writer, conditional)),
                            new RecordDeletions(node.plane)
                                    .delete(trim.build(), Caller.DEFAULT_TIMEOUT)
                                    .join()
                                    .getResults(0)
                                    .getError()))
                    .extracting(Error::getReason)
                    .containsOnly(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        }
        assertThat(node.plane
                        .appends()
                        .appendIf(Caller.cluster(), conditional)
                        .join()
                        .getEndOffset())
                .isEqualTo(2);

        node.leader(2);
        node.isLeaderReachable = false;
        assertThat(error(node.plane.appends().appendIf(writer, conditional)).getReason())
                .as("before forwarding")
                .isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
    }

    private static NewRecord record(int id) {
        return NewRecord.newBuilder()
                .setValueBytes(ByteString.copyFrom(value(id)))
                .build();
    }

    private CompletableFuture<Long> unary(Caller caller, int id) {
        var request = AppendRequest.newBuilder()
                .setTopic(TestDataPlane.NAME)
                .setPartition(0)
                .addRecords(record(id));
        return node.plane.appends().append(caller, request.build()).thenApply(response -> response.getBaseOffset());
    }

    private CompletableFuture<Long> append(BatchCodec codec, byte[]... values) {
        return append(appender, codec, values);
    }

    private CompletableFuture<Long> append(Appender through, BatchCodec codec, byte[]... values) {
        BatchBuilder builder = new BatchBuilder(codec, 32 << 20);
        for (byte[] value : values) {
            builder.tryAppend(1_000, value(1), value, List.of());
        }
        return AppenderTest.append(node, through, ByteBufUtil.getBytes(Unpooled.wrappedBuffer(builder.build())));
    }

    private static Error error(CompletableFuture<?> failed) {
        return BrokerException.errorOf(catchThrowable(failed::join));
    }
}
