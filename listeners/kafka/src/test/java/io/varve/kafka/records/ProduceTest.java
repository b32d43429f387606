// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static io.varve.kafka.fixture.RecordRequests.sequenced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.MalformedBatches;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestSchemaIds;
import io.varve.kafka.fixture.DataListenerFixture;
import io.varve.kafka.fixture.TestConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ProduceTest extends DataListenerFixture {
    private static final short VERSION = 11;

    private static ProduceRequestData sized(int valueBytes) {
        return produce(NAME, ByteBuffer.wrap(TestBatch.of(1, valueBytes)));
    }

    static Stream<Arguments> refused() {
        ByteBuffer one = batch(Compression.NONE, 1);
        ByteBuffer two = ByteBuffer.allocate(2 * one.limit())
                .put(one.duplicate())
                .put(one.duplicate())
                .flip();
        ByteBuffer old = MemoryRecords.withRecords((byte) 1, Compression.NONE, new SimpleRecord(new byte[1]))
                .buffer();
        ByteBuffer damaged = batch(Compression.NONE, 1);
        damaged.put(damaged.limit() - 2, (byte) 9);
        return Stream.of(
                Arguments.of("no batch", produce(NAME, ByteBuffer.allocate(0)), Errors.INVALID_RECORD),
                Arguments.of("two batches", produce(NAME, two), Errors.INVALID_RECORD),
                Arguments.of("an old format", produce(NAME, old), Errors.INVALID_RECORD),
                Arguments.of("a wrong CRC", produce(NAME, damaged), Errors.CORRUPT_MESSAGE),
                Arguments.of("too large", sized(TestDataPlane.TOPIC_MAX_BATCH), Errors.MESSAGE_TOO_LARGE),
                Arguments.of("acks=2", sized(1).setAcks((short) 2), Errors.INVALID_REQUIRED_ACKS),
                Arguments.of("an unknown topic", produce("absent", one), Errors.UNKNOWN_TOPIC_OR_PARTITION),
                Arguments.of("an invalid name", produce("not a name", one), Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("refused")
    void shouldRefuseWithKafkasCodeAndCountItOnce(String what, ProduceRequestData request, Errors error)
            throws IOException {
        start();

        var response = client.ask(VERSION, request);

        assertThat(response.errorCounts()).containsOnlyKeys(error);
        assertThat(produced(response).baseOffset())
                .as("0 would be a valid offset")
                .isEqualTo(-1);
        assertThat(node.refused).singleElement().asString().startsWith("KAFKA ");
    }

    @Test
    void shouldRefuseMalformedRecordsWithEveryCodec() throws IOException {
        start();
        var malformed = MalformedBatches.all();
        for (var batch : malformed.entrySet()) {
            var response = client.ask(VERSION, produce(NAME, ByteBuffer.wrap(batch.getValue())));
            assertThat(response.errorCounts()).as(batch.getKey()).containsOnlyKeys(Errors.INVALID_RECORD);
        }

        assertThat(produced(client.ask(VERSION, sized(1))).baseOffset()).isZero();
        assertThat(node.refused).hasSize(malformed.size()).containsOnly("KAFKA INVALID_RECORD");
    }

    @Test
    void shouldAcceptABatchThatExpandsAThousandfoldOnlyWithinTheLimit() throws IOException {
        start();

        assertThat(client.ask(VERSION, expandingTo(20)).errorCounts()).containsOnlyKeys(Errors.NONE);
        assertThat(client.ask(VERSION, expandingTo(65)).errorCounts()).containsOnlyKeys(Errors.MESSAGE_TOO_LARGE);
    }

    private static ProduceRequestData expandingTo(int mebibytes) {
        SimpleRecord[] records = new SimpleRecord[mebibytes];
        Arrays.fill(records, new SimpleRecord(1, new byte[1 << 20]));
        MemoryRecords batch = MemoryRecords.withRecords(Compression.zstd().build(), records);
        return produce(NAME, batch.buffer());
    }

    @Test
    void shouldKeepAnIdempotentProducersSequenceWhenASchemaIdIsRefused() throws IOException {
        start();
        TestSchemaIds ids = new TestSchemaIds();
        node.plane.writer().validateWith(ids);
        node.configure("confluent.value.schema.validation", "true");

        assertThat(List.of(writeId(1, 0), writeId(2, 1), writeId(1, 2), writeId(1, 1)))
                .containsExactly(Errors.NONE, Errors.INVALID_RECORD, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.NONE);
        ids.barrier = CompletableFuture.failedFuture(new TimeoutException());
        assertThat(writeId(2, 2)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        ids.known.add("orders-value 2");
        assertThat(writeId(2, 2)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldLetAProducerRetryTheBatchesBehindOneThatFailedRetriably() throws IOException {
        start();
        TestSchemaIds ids = new TestSchemaIds();
        node.plane.writer().validateWith(ids);
        node.configure("confluent.value.schema.validation", "true");
        assertThat(writeId(1, 0)).isEqualTo(Errors.NONE);
        ids.barrier = CompletableFuture.failedFuture(new TimeoutException());

        assertThat(List.of(writeId(2, 1), writeId(1, 2), writeId(1, 3))).containsOnly(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(writeId(1, 3))
                .as("the client has given up the others")
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(List.of(writeId(1, 1), writeId(1, 2), writeId(1, 3))).containsOnly(Errors.NONE);
    }

    @Test
    void shouldLetAProducerRetryABatchWhosePredecessorFailedOnAnotherNode() throws IOException {
        start();
        client.ask(
                (short) 3,
                new ApiVersionsRequestData().setClientSoftwareName("librdkafka").setClientSoftwareVersion("2.0.2"));
        assertThat(writeId(1, 0)).isEqualTo(Errors.NONE);

        assertThat(List.of(writeId(1, 2), writeId(1, 3))).containsOnly(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(List.of(writeId(1, 1), writeId(1, 2), writeId(1, 3))).containsOnly(Errors.NONE);
        assertThat(List.of(writeId(1, 5), writeId(1, 5)))
                .as("a real gap is reported the second time")
                .containsExactly(Errors.NOT_ENOUGH_REPLICAS, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    private Errors writeId(int id, int sequence) throws IOException {
        var record = new SimpleRecord(1, TestSchemaIds.value(id));
        ByteBuffer batch = MemoryRecords.withIdempotentRecords(
                        Compression.lz4().build(), 7, (short) 0, sequence, record)
                .buffer();
        return Errors.forCode(
                produced(client.ask(VERSION, produce(NAME, batch))).errorCode());
    }

    @Test
    void shouldAnswerARequestThatFitsTheBudgetButExceedsFourBatches() throws IOException {
        start();
        ByteBuffer large = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[17 << 20]))
                .buffer();

        assertThat(client.ask(VERSION, produce(NAME, large)).errorCounts()).containsOnlyKeys(Errors.MESSAGE_TOO_LARGE);
    }

    @Test
    void shouldCloseTheConnectionToReportAFailureWithoutAcks() throws IOException {
        start();
        node.diskFull = "the disk is full";

        client.send(VERSION, VERSION, sized(1).setAcks((short) 0));

        client.awaitClose();
        assertThat(node.refused).containsExactly("KAFKA DISK_FULL");
    }

    @Test
    void shouldAppendWhatAProducerWithoutAcksSentBeforeItClosed() throws IOException {
        start();
        node.disk.pause();
        for (int i = 0; i < 200; i++) {
            client.send(VERSION, VERSION, sized(10).setAcks((short) 0));
        }
        client.close();
        await().during(Duration.ofMillis(100)).until(() -> node.produceBudget().usedBytes() > 0);

        node.disk.resume();

        await().until(() -> node.partition(0).highWatermark() == 200);
    }

    @Test
    void shouldStopOnlyProducersWhileTheBudgetIsFull() throws IOException {
        setup.produceBudgetBytes = 100_000;
        start();
        node.fill(1, 1, 10);
        node.disk.pause();
        client.send(VERSION, VERSION, sized(100_000));
        await().until(() -> node.produceBudget().usedBytes() >= setup.produceBudgetBytes);
        TestConnection waiting = listener.connect();
        waiting.send(VERSION, VERSION, sized(10));
        await().until(() -> node.produceBudget().usage().waiting() == 1);

        TestConnection consumer = listener.connect();
        FetchRequestData fetch = fetch(NAME, 0);
        fetch.topics().get(0).partitions().get(0).setPartition(1);
        for (int i = 0; i < 3; i++) {
            assertThat(consumer.ask((short) 0, new ApiVersionsRequestData()).errorCounts())
                    .containsOnlyKeys(Errors.NONE);
            assertThat(fetched(consumer.ask((short) 12, fetch)).records().sizeInBytes())
                    .isPositive();
        }

        node.disk.resume();
        assertThat(produced(waiting.answer(ApiKeys.PRODUCE, VERSION)).baseOffset())
                .isOne();
    }

    @Test
    void shouldKeepTheOrderOfPipelinedRequestsThroughBackpressureAndRecompression() throws IOException {
        setup.produceBudgetBytes = 3_000;
        start();
        node.configure("compression.type", "zstd");
        for (int sequence = 0; sequence < 100; sequence++) {
            client.send(VERSION, VERSION, produce(NAME, sequenced(7, sequence)));
        }

        for (int sequence = 0; sequence < 100; sequence++) {
            assertThat(produced(client.answer(ApiKeys.PRODUCE, VERSION)).baseOffset())
                    .isEqualTo(sequence);
        }
        assertThat(((MemoryRecords)
                                fetched(client.ask((short) 12, fetch(NAME, 0))).records())
                        .batches())
                .isNotEmpty()
                .allSatisfy(stored -> {
                    stored.ensureValid();
                    assertThat(stored.compressionType().name).isEqualTo("zstd");
                    assertThat(stored).hasSize(1);
                });
    }

    @Test
    void shouldDisconnectAClientThatReservesTheBudgetAndSendsNothing() throws IOException {
        setup.produceBudgetBytes = 100_000;
        setup.contendedStallTimeout = Duration.ofMillis(200);
        start();
        TestConnection silent = listener.connect();
        silent.sendRaw(ByteBuffer.allocate(6)
                .putInt(200_000)
                .putShort(ApiKeys.PRODUCE.id)
                .array());
        await().until(() -> node.produceBudget().usedBytes() == 200_000);

        assertThat(produced(client.ask(VERSION, sized(10))).baseOffset()).isZero();

        silent.awaitClose();
    }

    @Test
    void shouldNotCallABatchThatItHasForgottenADuplicate() throws IOException {
        start();
        for (int sequence = 0; sequence < 6; sequence++) {
            client.ask(VERSION, produce(NAME, sequenced(7, sequence)));
        }

        assertThat(client.ask(VERSION, produce(NAME, sequenced(7, 0))).errorCounts())
                .containsOnlyKeys(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
}
