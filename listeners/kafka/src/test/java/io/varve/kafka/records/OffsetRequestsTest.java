// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.listOffset;
import static io.varve.kafka.fixture.RecordRequests.listed;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.record.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ListOffsets, OffsetForLeaderEpoch and DescribeProducers on a partition with three records of one producer. */
@Timeout(60)
class OffsetRequestsTest {
    private static TestDataListener listener;
    private static TestConnection client;

    @BeforeAll
    static void start(@TempDir Path path) throws IOException {
        listener = new TestDataListener(path, new TestDataPlane.Setup());
        client = listener.connect();
        ByteBuffer batch = batch(Compression.NONE, 1_000, 3_000, 2_000);
        BatchHeader.setProducer(batch, 0, 1234, (short) 3, 0);
        assertThat(client.ask((short) 11, produce(NAME, batch)).errorCounts()).containsOnlyKeys(Errors.NONE);
    }

    @AfterAll
    static void stop() throws IOException {
        listener.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "latest, -1, 3, -1",
        "earliest, -2, 0, -1",
        "max timestamp, -3, 1, 3000",
        "earliest local, -4, 0, -1",
        "latest tiered, -5, -1, -1",
        "earliest pending upload, -6, -1, -1",
        "a time, 1500, 1, 3000",
        "a later time, 3001, -1, -1"
    })
    void shouldFindTheOffset(String what, long asked, long offset, long timestamp) throws IOException {
        var found = listed(client.ask((short) 11, listOffset(NAME, asked)));

        assertThat(List.of((long) found.errorCode(), found.offset(), found.timestamp()))
                .containsExactly(0L, offset, timestamp);
    }

    @ParameterizedTest
    @CsvSource({
        "orders, -7, -1, UNSUPPORTED_VERSION",
        "orders, -1, 4, FENCED_LEADER_EPOCH",
        "orders, -1, 6, UNKNOWN_LEADER_EPOCH",
        "orders, -1, 0, NONE",
        "absent, -1, -1, UNKNOWN_TOPIC_OR_PARTITION",
        "'', -1, -1, UNKNOWN_TOPIC_OR_PARTITION"
    })
    void shouldCheckTheTopicAndTheLeaderEpoch(String topic, long asked, int epoch, Errors error) throws IOException {
        ListOffsetsRequestData request = listOffset(topic, asked);
        request.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(epoch);

        assertThat(client.ask((short) 7, request).errorCounts()).containsOnlyKeys(error);
    }

    @ParameterizedTest
    @CsvSource({"5, 5, 3", "4, 4, 0", "6, -1, -1"})
    void shouldTellWhereAnEpochEnds(int asked, int epoch, long endOffset) throws IOException {
        OffsetForLeaderEpochRequestData request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                        .setTopic(NAME)
                        .setPartitions(List.of(
                                new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition().setLeaderEpoch(asked))));

        var end = ((OffsetForLeaderEpochResponseData)
                        client.ask((short) 4, request).data())
                .topics()
                .find(NAME)
                .partitions()
                .get(0);

        assertThat(end.leaderEpoch()).isEqualTo(epoch);
        assertThat(end.endOffset()).isEqualTo(endOffset);
    }

    @Test
    void shouldDescribeTheProducer() throws IOException {
        var topic =
                new DescribeProducersRequestData.TopicRequest().setName(NAME).setPartitionIndexes(List.of(0));

        var response = (DescribeProducersResponseData) client.ask(
                        (short) 0,
                        new DescribeProducersRequestData()
                                .setTopics(new DescribeProducersRequestData.TopicRequestCollection(List.of(topic))))
                .data();

        assertThat(response.topics().get(0).partitions().get(0).activeProducers())
                .extracting(
                        producer -> List.of(producer.producerId(), producer.producerEpoch(), producer.lastSequence()))
                .containsExactly(List.of(1234L, 3, 2));
    }
}
