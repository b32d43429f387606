// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.listOffset;
import static io.varve.kafka.fixture.RecordRequests.listed;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static io.varve.kafka.fixture.RecordRequests.sequenced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.NewTopic;
import io.varve.it.process.RunningNode;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays against one node what other clients send when they write and read records. {@code dev/kafka-clients} runs the clients themselves. */
class KafkaRecordsIT {
    private static final int PORT = Ports.run(1);
    private static final long HOUR = 3_600_000;
    private static int topics;

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(files -> files.withKafka(PORT));

    /** What a client writes as the max timestamp. */
    enum Max {
        NEWEST,
        UNSET,
        /** That of the last record. */
        LAST,
        /** That of the records with an explicit timestamp, which here is the first one. */
        FIRST
    }

    private final String topic = "records-" + topics++;
    private TestConnection connection;

    @BeforeEach
    void createTopicAndConnect() throws IOException {
        NODE.create(NewTopic.of(topic, 1));
        connection = new TestConnection(PORT);
    }

    @AfterEach
    void disconnect() throws IOException {
        connection.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    @Timeout(120)
    void shouldGiveALatestConsumerEveryRecordOfAnAddedPartitionAndOfANewTopic(String protocol) throws Exception {
        String servers = "127.0.0.1:" + PORT;
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                servers,
                "group.id",
                topic,
                "group.protocol",
                protocol,
                "metadata.max.age.ms",
                500);
        KafkaStrings.send(servers, topic, "old");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(Pattern.compile(topic + "(-new)?"));
            assertThat(readToTheEnd(consumer, 1)).isEmpty();

            NODE.client().admin().createPartitions(topic, 2).join();
            NODE.create(NewTopic.of(topic + "-new", 1));
            try (var producer = KafkaStrings.producer(servers)) {
                producer.send(new ProducerRecord<>(topic, 1, null, "added")).get();
                producer.send(new ProducerRecord<>(topic + "-new", "created")).get();
            }

            assertThat(readToTheEnd(consumer, 3)).containsExactlyInAnyOrder("added", "created");
        }
    }

    private static List<String> readToTheEnd(KafkaConsumer<String, String> consumer, int partitions) {
        List<String> values = new ArrayList<>();
        while (consumer.assignment().size() < partitions
                || consumer.endOffsets(consumer.assignment()).entrySet().stream()
                        .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
        }
        return values;
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            # client,                         Produce, leader epoch, producer id, epoch, sequence, max timestamp
            Sarama before 1.45.1,             7,       0,            -1,          -1,    0,        UNSET
            Sarama before 1.45.1 idempotent,  3,       0,            7,           0,     0,        UNSET
            Sarama,                           9,       0,            -1,          -1,    0,        NEWEST
            aiokafka,                         7,       -1,           -1,          -1,    0,        NEWEST
            KafkaJS,                          7,       0,            -1,          0,     0,        NEWEST
            KafkaJS with some timestamps,     7,       0,            -1,          0,     0,        FIRST
            KafkaJS idempotent,               7,       0,            7,           0,     0,        FIRST
            kafka-go Writer,                  8,       -1,           -1,          -1,    -1,       NEWEST
            kafka-go Conn,                    7,       -1,           -1,          -1,    -1,       LAST
            franz-go,                         12,      -1,           7,           0,     0,        NEWEST
            franz-go without idempotence,     12,      -1,           -1,          -1,    0,        NEWEST
            librdkafka,                       10,      0,            -1,          -1,    -1,       NEWEST
            kafka-python,                     7,       0,            -1,          -1,    -1,       NEWEST
            """)
    void shouldStoreEachClientsBatchAsTheJavaClientWritesIt(
            String client, int version, int leaderEpoch, long producerId, short epoch, int sequence, Max max)
            throws IOException {
        long offset = 0;
        for (CompressionType type : CompressionType.values()) {
            long newest = System.currentTimeMillis() + offset * 1000;
            Compression codec = Compression.of(type).build();
            ByteBuffer expected = batch(codec, newest - 3 * HOUR, newest, newest - 2 * HOUR);
            ByteBuffer sent = batch(codec, newest - 3 * HOUR, newest, newest - 2 * HOUR);
            sent.putInt(BatchHeader.LEADER_EPOCH_AT, leaderEpoch);
            sent.putLong(
                    BatchHeader.MAX_TIMESTAMP_AT,
                    switch (max) {
                        case NEWEST -> newest;
                        case UNSET -> -1;
                        case LAST -> newest - 2 * HOUR;
                        case FIRST -> newest - 3 * HOUR;
                    });
            BatchHeader.setProducer(sent, 0, producerId, epoch, producerId < 0 ? sequence : (int) offset);
            if (producerId >= 0) {
                BatchHeader.setProducer(expected, 0, producerId, epoch, (int) offset);
            }

            var result = produced(ask(version, produce(topic, sent)));

            assertThat(Errors.forCode(result.errorCode()))
                    .as("%s, %s", client, type)
                    .isEqualTo(Errors.NONE);
            assertThat(result.baseOffset()).isEqualTo(offset);
            RecordBatch stored = storedAt(offset);
            stored.ensureValid();
            assertThat(stored.maxTimestamp()).as("%s, %s", client, type).isEqualTo(newest);
            assertThat((int) stored.checksum()).isEqualTo(BatchHeader.crc(expected, 0));
            assertThat(listed(ask(7, listOffset(topic, newest))).offset()).isEqualTo(offset + 1);
            offset += 3;
        }
    }

    @Test
    void shouldNameTheClientOfAMalformedBatchInTheLog() throws IOException {
        ByteBuffer sent = batch(Compression.NONE, System.currentTimeMillis());
        sent.put(BatchHeader.SIZE_BYTES, (byte) 2); // The record declares one byte.
        BatchHeader.setProducer(sent, 0, -1, (short) -1, -1);

        assertThat(ask(7, produce(topic, sent)).errorCounts()).containsOnlyKeys(Errors.INVALID_RECORD);
        var log = NODE.files().workDirectory().resolve("node.log");
        await().untilAsserted(() -> assertThat(Files.readString(log))
                .containsPattern("refused a batch of client .*conversation.* fails record.validation"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2_000_000}) // A codec thread checks the larger batch.
    void shouldApplyTimestampBoundsToTheComputedMaxTimestamp(int valueBytes) throws IOException {
        long now = System.currentTimeMillis();
        ByteBuffer sent = MemoryRecords.withRecords(
                        Compression.lz4().build(),
                        new SimpleRecord(now, new byte[valueBytes]),
                        new SimpleRecord(now + 48 * HOUR, new byte[1]))
                .buffer();
        sent.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1);
        BatchHeader.setProducer(sent, 0, -1, (short) -1, 0);

        assertThat(ask(7, produce(topic, sent)).errorCounts()).containsOnlyKeys(Errors.INVALID_TIMESTAMP);
    }

    @Test
    void shouldLetAnOldClientContinueInARecreatedTopicWithoutARetry() throws IOException {
        long producer = newProducer();
        assertThat(send(7, producer, 0)).isEqualTo(Errors.NONE);
        recreateTopic();

        assertThat(send(7, producer, 1)).isEqualTo(Errors.NONE);

        assertThat(send(7, producer, 1)).isEqualTo(Errors.NONE);
        assertThat(send(7, producer, 3)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(send(7, producer, 0)).as("it is not in this topic").isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(endOffset()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 10})
    void shouldKeepTheOrderOfBatchesThatWereInFlightDuringTheRecreation(int version) throws IOException {
        long producer = newProducer();
        assertThat(send(version, producer, 0)).isEqualTo(Errors.NONE);
        NODE.client().admin().deleteTopic(topic).join();
        assertThat(send(version, producer, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        NODE.create(NewTopic.of(topic, 1));

        assertThat(send(version, producer, 2)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        assertThat(send(version, producer, 1)).isEqualTo(Errors.NONE);
        assertThat(send(version, producer, 2)).isEqualTo(Errors.NONE);
        assertThat(List.of(storedAt(0).baseSequence(), storedAt(1).baseSequence()))
                .containsExactly(1, 2);
    }

    @Test
    void shouldLetACurrentClientContinueInARecreatedTopicOnceItRetries() throws IOException {
        long producer = newProducer();
        recreateTopic();

        assertThat(send(10, producer, 5)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(send(10, producer, 5)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldMakeANewProducerBeginAtZeroAlsoInARecreatedTopic() throws IOException {
        newProducer(); // The node now holds a block of ids from before the deletion.
        recreateTopic();
        long producer = newProducer();

        assertThat(send(7, producer, 1)).isEqualTo(Errors.UNKNOWN_PRODUCER_ID);
        assertThat(send(7, producer, 1)).isEqualTo(Errors.UNKNOWN_PRODUCER_ID);
        assertThat(endOffset()).isZero();
    }

    /** UNKNOWN_PRODUCER_ID for a batch that it has retried before is fatal to librdkafka. */
    @Test
    void shouldAskANewProducerToRetryWhatFollowsItsRefusedFirstBatch() throws IOException {
        long producer = newProducer();
        String later = topic + "-later";
        assertThat(send(7, later, producer, 0)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        NODE.create(NewTopic.of(later, 1));

        assertThat(send(7, later, producer, 1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        assertThat(send(7, later, producer, 0)).isEqualTo(Errors.NONE);
        assertThat(send(7, later, producer, 1)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldDeduplicateAnIdempotentProducerThatAsksForFewerAcks() throws IOException {
        long producer = newProducer();
        connection.send(
                (short) 7, (short) 7, produce(topic, sequenced(producer, 0)).setAcks((short) 0));

        for (int attempt = 0; attempt < 2; attempt++) {
            var result = produced(ask(7, produce(topic, sequenced(producer, 1)).setAcks((short) 1)));
            assertThat(result.baseOffset()).as("%s", result).isOne();
        }
    }

    @Test
    void shouldAcceptRequestFieldsThatKafkaIgnores() throws IOException {
        for (short acks : new short[] {1, -1}) {
            var request = produce(topic, batch(Compression.NONE, System.currentTimeMillis()))
                    .setAcks(acks)
                    .setTimeoutMs(0)
                    .setTransactionalId("unused");
            assertThat(ask(7, request).errorCounts()).containsOnlyKeys(Errors.NONE);
        }
        var withEpochZero = listOffset(topic, -1);
        withEpochZero.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(0);

        assertThat(listed(ask(4, withEpochZero)).offset()).isEqualTo(2);
        var epochEnd = new OffsetForLeaderEpochRequestData();
        epochEnd.topics()
                .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                        .setTopic(topic)
                        .setPartitions(List.of(new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
                                .setCurrentLeaderEpoch(0))));
        assertThat(ask(3, epochEnd).errorCounts()).containsOnlyKeys(Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"-1, -1", "-1, 0", "12345, -1", "12345, 0"})
    void shouldServeAFullFetchWhateverItsSessionId(int sessionId, int epoch) throws IOException {
        ask(7, produce(topic, batch(Compression.NONE, System.currentTimeMillis())));

        AbstractResponse response =
                ask(11, fetch(topic, 0).setSessionId(sessionId).setSessionEpoch(epoch));

        assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
        assertThat(fetched(response).records().sizeInBytes()).isPositive();
    }

    @Test
    void shouldCountRefusedBatchesByReason() throws IOException {
        ByteBuffer damaged = batch(Compression.NONE, 1000);
        damaged.putInt(BatchHeader.CRC_AT, 0);
        ask(7, produce(topic, damaged));
        ask(7, produce(topic, batch(Compression.NONE, 1000)).setAcks((short) 2));

        assertThat(NODE.process().get("/metrics").body())
                .contains("varve_batches_refused_total{path=\"kafka\",reason=\"CORRUPT_MESSAGE\"} 1.0")
                .contains("varve_batches_refused_total{path=\"kafka\",reason=\"INVALID_REQUIRED_ACKS\"} 1.0");
    }

    @Test
    @Timeout(120)
    void shouldGiveAReadCommittedConsumerOnlyTheCommittedTransactions() throws Exception {
        String servers = "127.0.0.1:" + PORT;
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "transactional.id", topic);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (String value : List.of("first", "aborted", "last")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(topic, value)).get();
                if (value.equals("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }

        List<String> read = new ArrayList<>();
        settings = Map.of(
                "bootstrap.servers", servers, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            while (read.size() < 2) {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> read.add(record.offset() + " " + record.value()));
            }
        }
        assertThat(read).containsExactly("0 first", "4 last");
    }

    private void recreateTopic() {
        NODE.client().admin().deleteTopic(topic).join();
        NODE.create(NewTopic.of(topic, 1));
    }

    private long newProducer() throws IOException {
        AbstractResponse response = ask(4, new InitProducerIdRequestData().setTransactionalId(null));
        assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
        return ((InitProducerIdResponseData) response.data()).producerId();
    }

    private Errors send(int version, long producer, int sequence) throws IOException {
        return send(version, topic, producer, sequence);
    }

    private Errors send(int version, String to, long producer, int sequence) throws IOException {
        return Errors.forCode(produced(ask(version, produce(to, sequenced(producer, sequence))))
                .errorCode());
    }

    private long endOffset() throws IOException {
        return listed(ask(7, listOffset(topic, -1))).offset();
    }

    private RecordBatch storedAt(long offset) throws IOException {
        return ((MemoryRecords) fetched(ask(12, fetch(topic, offset))).records()).firstBatch();
    }

    private AbstractResponse ask(int version, ApiMessage request) throws IOException {
        return connection.ask((short) version, request);
    }
}
