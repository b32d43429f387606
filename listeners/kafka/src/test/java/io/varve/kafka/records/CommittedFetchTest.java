// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.kafka.fixture.TestConnection;
import io.varve.kafka.fixture.TestDataListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A committed reader that pauses and resumes partitions, as Kafka Streams does. {@code -Dseeds=N} runs more seeds. */
@Tag("slow")
@Timeout(60)
class CommittedFetchTest {
    private static final short VERSION = 12;
    private static final int PARTITIONS = 3;

    /** It is longer than the test's timeout, so a fetch that is not woken fails the test. */
    private static final int FOREVER_MILLIS = 600_000;

    private final long[] positions = new long[PARTITIONS];

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("seeds", 2));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldWakeEveryFetchWhoseLastStableOffsetMoves(long seed, @TempDir Path path) throws IOException {
        Random random = new Random(new Random(seed).nextLong());
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.partitions = PARTITIONS;
        setup.tailBytes = seed % 2 * setup.tailBytes;
        setup.connectionBytes = 1L << (12 + random.nextInt(10));
        try (TestDataListener listener = new TestDataListener(path, setup)) {
            TestConnection client = listener.connect();
            TestProducer producer = new TestProducer(listener.node, "streams");
            for (int round = 0; round < 40; round++) {
                int written = random.nextInt(PARTITIONS);
                for (int batches = 1 + random.nextInt(4); batches > 0; batches--) {
                    producer.send(written, 1_000);
                    producer.send(random.nextInt(PARTITIONS), 1_000);
                }
                send(client, random, random.nextInt(PARTITIONS), random.nextInt(2));
                receive(client);

                send(client, random, written, FOREVER_MILLIS);
                producer.end(random.nextBoolean());
                assertThat(receive(client)).as("batches in round %d", round).isPositive();
            }
            for (int partition = 0; partition < PARTITIONS; partition++) {
                while (positions[partition] < listener.node.partition(partition).lastStableOffset()) {
                    send(client, random, partition, FOREVER_MILLIS);
                    assertThat(receive(client)).isPositive();
                }
            }
        }
    }

    /** Fetches one partition, and each of the others unless it is paused. */
    private void send(TestConnection client, Random random, int wanted, int waitMillis) throws IOException {
        List<FetchPartition> partitions = new ArrayList<>();
        IntStream.range(0, PARTITIONS)
                .filter(partition -> partition == wanted || random.nextBoolean())
                .forEach(partition -> partitions.add(new FetchPartition()
                        .setPartition(partition)
                        .setFetchOffset(positions[partition])
                        .setPartitionMaxBytes(1 << (10 + random.nextInt(6)))));
        client.send(
                VERSION,
                VERSION,
                new FetchRequestData()
                        .setIsolationLevel((byte) 1)
                        .setMinBytes(1)
                        .setMaxWaitMs(waitMillis)
                        .setTopics(List.of(
                                new FetchTopic().setTopic(TestDataPlane.NAME).setPartitions(partitions))));
    }

    /** Returns the number of batches, which must follow each other without a gap. */
    private int receive(TestConnection client) throws IOException {
        int count = 0;
        var response = (FetchResponseData) client.answer(ApiKeys.FETCH, VERSION).data();
        for (var data : response.responses().get(0).partitions()) {
            assertThat(data.errorCode()).isZero();
            for (var batch : ((MemoryRecords) data.records()).batches()) {
                assertThat(batch.baseOffset()).isEqualTo(positions[data.partitionIndex()]);
                assertThat(batch.nextOffset()).isLessThanOrEqualTo(data.lastStableOffset());
                positions[data.partitionIndex()] = batch.nextOffset();
                count++;
            }
        }
        return count;
    }
}
