// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static io.varve.it.kafka.RecordRequests.batch;
import static io.varve.it.kafka.RecordRequests.fetch;
import static io.varve.it.kafka.RecordRequests.fetched;
import static io.varve.it.kafka.RecordRequests.listOffset;
import static io.varve.it.kafka.RecordRequests.listed;
import static io.varve.it.kafka.RecordRequests.produce;
import static io.varve.it.kafka.RecordRequests.produced;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewTopic;
import io.varve.it.process.Ports;
import io.varve.it.process.RunningNode;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replays against one node what other clients send when they write and read records. {@code dev/kafka-clients} runs the clients themselves. */
@Tag("quick")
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
    private KafkaConversation connection;

    @BeforeEach
    void createTopicAndConnect() throws IOException {
        NODE.create(NewTopic.of(topic, 1));
        connection = new KafkaConversation(PORT);
    }

    @AfterEach
    void disconnect() throws IOException {
        connection.close();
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
    void shouldApplyTimestampBoundsToTheComputedMaxTimestamp() throws IOException {
        long now = System.currentTimeMillis();
        ByteBuffer sent = batch(Compression.NONE, now, now + 48 * HOUR);
        sent.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1);
        BatchHeader.setProducer(sent, 0, -1, (short) -1, 0);

        assertThat(ask(7, produce(topic, sent)).errorCounts()).containsOnlyKeys(Errors.INVALID_TIMESTAMP);
    }

    private RecordBatch storedAt(long offset) throws IOException {
        return ((MemoryRecords) fetched(ask(12, fetch(topic, offset))).records()).firstBatch();
    }

    private AbstractResponse ask(int version, ApiMessage request) throws IOException {
        return connection.ask((short) version, request);
    }
}
