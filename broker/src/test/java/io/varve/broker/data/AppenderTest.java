// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.MalformedBatches;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.Resource;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.RecordHeader;
import io.varve.replication.AppendResult;
import io.varve.replication.producer.InternalProducers;
import io.varve.storage.Durability;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class AppenderTest {
    @TempDir
    private Path path;

    private final AtomicInteger wakeUps = new AtomicInteger();

    /** Completes with the base offset, or fails with a {@link BrokerException}. */
    private static final class Result extends PendingAppend {
        private final CompletableFuture<Long> offset = new CompletableFuture<>();

        @Override
        protected void onAppended(AppendResult.Appended result) {
            offset.complete(result.baseOffset());
        }

        @Override
        protected void onFailed(Error error) {
            offset.completeExceptionally(new BrokerException(error));
        }
    }

    private Appender appender(TestDataPlane node) {
        return node.plane.appender(node.security.user("writer"), AppendOrigin.KAFKA, wakeUps::incrementAndGet);
    }

    static CompletableFuture<Long> append(TestDataPlane node, Appender appender, byte[] batch) {
        Result result = new Result();
        var message = new ProduceBatch(0, TestDataPlane.TOPIC, 0, 0, Acks.ACKS_ALL, 0, node.buffer(batch));
        appender.append(appender.topic("", TestDataPlane.TOPIC), message, AppendOptions.DEFAULT, result);
        return result.offset.orTimeout(20, TimeUnit.SECONDS);
    }

    private static Error error(CompletableFuture<?> failed) {
        return BrokerException.errorOf(catchThrowable(failed::join));
    }

    private static byte[] batch(BatchCodec codec, int sequence, int valueBytes) {
        BatchBuilder builder = new BatchBuilder(codec, 32 << 20);
        for (int i = 0; i < 2; i++) {
            builder.tryAppend(
                    1_000 + i, new byte[] {(byte) sequence}, new byte[valueBytes], List.of(RecordHeader.of("h", "v")));
        }
        ByteBuffer built = builder.build(7, (short) 0, sequence);
        return ByteBufUtil.getBytes(Unpooled.wrappedBuffer(built));
    }

    private static ByteBuffer stored(TestDataPlane node, long offset) {
        try (TestReader reader = new TestReader(node, 0, offset, 1)) {
            return ByteBuffer.wrap(reader.take());
        }
    }

    @ParameterizedTest
    @CsvSource({"uncompressed, NONE", "gzip, GZIP", "snappy, SNAPPY", "lz4, LZ4", "zstd, ZSTD"})
    void shouldStoreEveryBatchAsIfItsProducerHadUsedTheTopicsCodec(String type, BatchCodec wanted) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", type);
            for (BatchCodec sent : BatchCodec.values()) {
                int sequence = 2 * sent.ordinal();

                assertThat(append(node, appender, batch(sent, sequence, 5_000)).join())
                        .isEqualTo(sequence);

                ByteBuffer stored = stored(node, sequence);
                ByteBuffer expected = ByteBuffer.wrap(batch(wanted, sequence, 5_000));
                assertThat(stored.position(BatchHeader.MAGIC_AT))
                        .as("from %s", sent)
                        .isEqualTo(expected.position(BatchHeader.MAGIC_AT));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"producer", "lz4"})
    void shouldNotUseTheCodecThreadsForABatchThatNeedsNoChange(String type) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", type);
            node.codecs.pause();

            assertThat(append(node, appender, batch(BatchCodec.LZ4, 0, 5_000)).join())
                    .isZero();
        }
    }

    @Test
    void shouldNotLetAMatchingBatchOvertakeOneThatIsBeingRecompressed() {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", "lz4");
            node.codecs.pause();
            var first = append(node, appender, batch(BatchCodec.GZIP, 0, 5_000));
            var second = append(node, appender, batch(BatchCodec.LZ4, 2, 5_000));

            node.codecs.resume();

            assertThat(List.of(first.join(), second.join())).containsExactly(0L, 2L);
        }
    }

    @ParameterizedTest
    @CsvSource({"uncompressed, 300000, the limit is 512 KiB", "gzip, 9000000, exceed 16 MiB"})
    void shouldRefuseABatchThatGrowsPastALimit(String type, int valueBytes, String limit) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", type);

            Error error = error(append(node, appender, batch(BatchCodec.ZSTD, 0, valueBytes)));

            assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
            assertThat(error.getMessage()).contains(limit);
            assertThat(node.refused).containsExactly("KAFKA MESSAGE_TOO_LARGE");
        }
    }

    @Test
    void shouldRefuseRecordsThatCannotBeDecompressedAndContinue() {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", "zstd");
            byte[] damaged = batch(BatchCodec.GZIP, 0, 5_000);
            damaged[BatchHeader.SIZE_BYTES] ^= 1;
            BatchHeader.setProducer(ByteBuffer.wrap(damaged), 0, 7, (short) 0, 0); // This renews the CRC.

            assertThat(error(append(node, appender, damaged)).getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD);
            assertThat(append(node, appender, batch(BatchCodec.GZIP, 0, 5_000)).join())
                    .isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"compression.type, lz4", "confluent.key.schema.validation, true"})
    void shouldRefuseMalformedRecordsThatAreDecompressedForAnotherReason(String config, String value) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure(config, value);

            assertThat(MalformedBatches.all().values())
                    .map(batch -> error(append(node, appender, batch)).getMessage())
                    .allMatch(message -> message.contains("orders-0: the batch fails record.validation"))
                    .noneMatch(message -> message.contains("BAD_"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "KAFKA, false, true",
        "GRPC_STREAM, false, true",
        "GRPC_UNARY, false, true",
        "FORWARDED, false, false",
        "PUBLISHER, true, false",
        "DEAD_LETTER, true, false"
    })
    void shouldDecideByTheOriginWhoMayUseAReservedIdAndWhoseRefusalsCount(
            AppendOrigin origin, boolean mayUse, boolean counts) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = node.plane.appender(Caller.cluster(), origin)) {
            BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
            builder.tryAppend(1_000, new byte[1], new byte[1], List.of());
            byte[] batch = ByteBufUtil.getBytes(
                    Unpooled.wrappedBuffer(builder.build(InternalProducers.idFor(7), (short) 0, 0)));

            assertThat(catchThrowable(append(node, appender, batch)::join) == null)
                    .isEqualTo(mayUse);
            assertThat(node.refused).hasSize(counts ? 1 : 0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "none, compact, true, true",
        "structure, compact, false, true",
        "strict, delete, false, true",
        "strict, compact, false, false"
    })
    void shouldCheckAsMuchAsTheTopicAsks(String level, String policy, boolean takesMalformed, boolean takesKeyless) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node);
                Appender deadLetters = node.plane.appender(Caller.cluster(), AppendOrigin.DEAD_LETTER)) {
            var configs = new TreeMap<>(Map.of("record.validation", level, "cleanup.policy", policy));
            node.image.plus(new TopicRecord(TestDataPlane.TOPIC, TestDataPlane.NAME, configs, Durability.FLUSHED));
            byte[] malformed = MalformedBatches.all().values().iterator().next();

            assertThat(List.of(
                            append(node, appender, malformed),
                            append(node, appender, TestBatch.of(1, 1)),
                            append(node, appender, batch(BatchCodec.LZ4, 0, 1)),
                            append(node, deadLetters, TestBatch.of(1, 1))))
                    .map(result -> catchThrowable(result::join) == null)
                    .containsExactly(takesMalformed, takesKeyless, true, true);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 2000000", "5000, 500000"})
    void shouldMoveLongDecompressionToTheCodecThreadsAndKeepTheOrder(int batchesMax, int valueBytes) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            byte[] expanding = batch(BatchCodec.GZIP, 0, valueBytes);
            BatchHeader.setProducer(ByteBuffer.wrap(expanding), 0, -1, (short) -1, -1);
            node.codecs.pause();
            int sent = 0;
            AtomicInteger submitted = new AtomicInteger();
            for (; sent < batchesMax && submitted.get() == sent; sent++) {
                append(node, appender, expanding);
                appender.afterSubmitted(submitted::incrementAndGet);
            }
            var last = append(node, appender, TestBatch.of(1, 1));
            assertThat(submitted).hasValue(sent - 1);

            node.codecs.resume();

            assertThat(last.join()).isEqualTo(2L * sent);
            assertThat(stored(node, 2L * sent - 2).position(BatchHeader.MAGIC_AT))
                    .isEqualTo(ByteBuffer.wrap(expanding).position(BatchHeader.MAGIC_AT));
        }
    }

    @ParameterizedTest
    @CsvSource({"producer, 10", "producer, 1000000", "zstd, 10"})
    void shouldTakeAMissingMaxTimestampFromTheCheckedRecords(String type, int valueBytes) {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.configure("compression.type", type);
            byte[] sent = batch(BatchCodec.LZ4, 0, valueBytes);
            ByteBuffer header = ByteBuffer.wrap(sent).putLong(BatchHeader.MAX_TIMESTAMP_AT, -1);
            BatchHeader.setProducer(header, 0, -1, (short) 0, 0);

            ByteBuffer stored = stored(node, append(node, appender, sent).join());

            assertThat(BatchHeader.maxTimestamp(stored, 0)).isEqualTo(1_001);
            assertThat(BatchHeader.baseSequence(stored, 0)).isEqualTo(-1);
            assertThat(BatchHeader.crc(stored, 0)).isEqualTo(BatchHeader.computeCrc(stored, 0));
        }
    }

    @Test
    void shouldChargeWhatABatchGrowsByAndRefusePastTheMargin() {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.produceBudgetBytes = 500_000;
        setup.connectionBytes = 200_000;
        try (TestDataPlane node = new TestDataPlane(path, setup);
                Appender appender = appender(node)) {
            node.configure("compression.type", "uncompressed");
            node.disk.pause();
            node.codecs.pause();
            append(node, appender, batch(BatchCodec.ZSTD, 0, 200_000));
            append(node, appender, batch(BatchCodec.ZSTD, 2, 200_000));
            var third = append(node, appender, batch(BatchCodec.ZSTD, 4, 200_000));
            node.codecs.resume();

            Error error = error(third);

            assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
            assertThat(error.getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);
            assertThat(node.produceBudget().usedBytes()).isBetween(800_000L, 801_000L);
        }
    }

    @Test
    void shouldKeepTheLastQuarterOfTheBudgetForConnectionsWithNothingInFlight() {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.produceBudgetBytes = 400_000;
        try (TestDataPlane node = new TestDataPlane(path, setup);
                Appender stalled = appender(node);
                Appender other = appender(node)) {
            node.disk.pause();
            append(node, stalled, TestBatch.of(1, 300_000));

            assertThat(stalled.roomBytes()).isZero();
            assertThat(other.roomBytes()).isPositive();

            node.disk.resume();
            await().until(() -> wakeUps.get() == 1);
            assertThat(stalled.roomBytes()).isPositive();
        }
    }

    @Test
    void shouldApplyAnAclChangeToTheNextBatch() {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            node.security
                    .enforce()
                    .allow("writer", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, TestDataPlane.NAME);
            append(node, appender, TestBatch.of(1, 1)).join();

            node.security.deny("writer", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, TestDataPlane.NAME);

            assertThat(error(append(node, appender, TestBatch.of(1, 1))).getReason())
                    .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);
        }
    }

    @Test
    void shouldNotPassAGrantOnToTheNextLoginOfAConnection() {
        try (TestDataPlane node = new TestDataPlane(path);
                Appender appender = appender(node)) {
            Caller other = node.security.user("other");
            node.security
                    .enforce()
                    .allow("writer", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, TestDataPlane.NAME);
            append(node, appender, TestBatch.of(1, 1)).join();

            appender.identify(other);

            assertThat(appender.topic("", TestDataPlane.TOPIC).denial()).isNotNull();
        }
    }
}
