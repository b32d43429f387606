// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.route.DataPartition;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionLogsTest {
    private static final DataPartition PARTITION = new DataPartition(TestDataPlane.TOPIC, 0);

    private final Queue<Runnable> parsing = new ConcurrentLinkedQueue<>();
    private final List<Long> parsedEnds = new ArrayList<>();
    private final AtomicInteger endedReads = new AtomicInteger();

    @AutoClose
    private TestDataPlane node;

    private PartitionLogs logs;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new TestDataPlane(directory);
        logs = new PartitionLogs(
                (topic, number) -> node.partition(number), node.image, node.plane.writer(), node.codecs, parsing::add);
    }

    @Test
    void shouldReportAnAppendOnlyWhenThePositionsIncludeIt() {
        for (int end = 1; end <= 20; end++) {
            assertThat(append(EPOCH, 10)).isEqualTo(new DataLogs.Positions(0, end, end, end));
        }
    }

    @Test
    void shouldServeNoOtherLeaderEpoch() {
        assertThat(append(EPOCH - 1, 10)).asString().contains("epoch");
        assertThat(logs.positions(PARTITION, EPOCH - 1)).isNull();
        assertThat(logs.positions(PARTITION, EPOCH + 1)).isNull();
    }

    @Test
    void shouldAppendNothingBeyondTheTopicsLimitOrOnAFullDisk() {
        assertThat(append(EPOCH, TestDataPlane.TOPIC_MAX_BATCH)).isInstanceOf(String.class);
        node.diskFull = "the disk is full";
        assertThat(append(EPOCH, 10)).isEqualTo("the disk is full");
        assertThat(node.partition(0).logEndOffset()).isZero();
    }

    @Test
    void shouldHoldBackReadsWhileEarlierOnesAreNotParsed() {
        append(EPOCH, 10);
        IntStream.range(0, 20).forEach(unused -> read());
        node.partition(0).end().join(); // The loop has seen all reads.
        await().until(() -> parsing.size() >= PartitionLogs.UNPARSED_READS_MAX);
        assertThat(parsing).hasSize(PartitionLogs.UNPARSED_READS_MAX);

        await().pollInSameThread().until(() -> {
            while (!parsing.isEmpty()) {
                parsing.remove().run();
            }
            return endedReads.get() == 20;
        });

        assertThat(parsedEnds).hasSize(20).containsOnly(1L);
    }

    @Test
    void shouldEndAWaitingReadThatIsCancelled() {
        read().run();
        append(EPOCH, 10);

        assertThat(endedReads).hasValue(1);
        assertThat(parsing).isEmpty();
    }

    private Runnable read() {
        return logs.read(
                PARTITION,
                EPOCH,
                0,
                true,
                (batches, end) -> {
                    parsedEnds.add(end);
                    return null;
                },
                page -> endedReads.incrementAndGet());
    }

    /** Returns the positions at the moment of success, or the cause of the failure. */
    private Object append(int epoch, int valueBytes) {
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        logs.append(PARTITION, epoch, ByteBuffer.wrap(TestBatch.of(1, valueBytes)), new DataLogs.Appending() {
            @Override
            public void onAppended(long baseOffset) {
                outcome.complete(logs.positions(PARTITION, EPOCH));
            }

            @Override
            public void onRefused(String why) {
                outcome.completeExceptionally(new AssertionError(why));
            }

            @Override
            public void onFailed(String why) {
                outcome.complete(why);
            }
        });
        return outcome.join();
    }
}
