// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.replication.Partition;
import io.varve.replication.ReplicaSettings;
import io.varve.storage.Durability;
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

    /** A record of this size goes to a parser thread. */
    private static final int LARGE_BYTES = 2048;

    private final Queue<Runnable> parsing = new ConcurrentLinkedQueue<>();
    private final List<Long> parsedEnds = new ArrayList<>();
    private final AtomicInteger endedReads = new AtomicInteger();

    private final TestDataPlane.Setup setup = new TestDataPlane.Setup();

    @AutoClose
    private TestDataPlane node;

    private PartitionLogs logs;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new TestDataPlane(directory, setup);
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
    void shouldRefuseMessagesForTheRegistrysTopicAndForOneThatValidates() {
        node.configure("schema.registry", "own");
        assertThatThrownBy(() -> append(EPOCH, 10)).hasMessageContaining("belongs to the schema registry");
        node.configure("confluent.key.schema.validation", "true");
        assertThatThrownBy(() -> append(EPOCH, 10)).hasMessageContaining("validates schema ids");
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
    void shouldParseASmallReadWithoutAParserThreadAndSurviveItsFailure() {
        append(EPOCH, 100);
        DataLogs.Parser failing = (batches, end) -> {
            throw new IllegalStateException("a faulty parser");
        };

        logs.read(PARTITION, EPOCH, 0, true, failing, page -> endedReads.incrementAndGet());
        read();

        soon().until(() -> endedReads.get() == 2);
        assertThat(parsedEnds).containsExactly(1L);
        assertThat(parsing).isEmpty();
    }

    @Test
    void shouldHoldBackReadsWhileEarlierOnesAreNotParsed() {
        append(EPOCH, LARGE_BYTES);
        IntStream.range(0, 20).forEach(unused -> read());
        node.partition(0).end().join(); // The loop has seen all reads.
        await().until(() -> parsing.size() >= PartitionLogs.UNPARSED_READS_MAX);
        assertThat(parsing).hasSize(PartitionLogs.UNPARSED_READS_MAX);

        parseUntil(20);

        assertThat(parsedEnds).hasSize(20).containsOnly(1L);
    }

    @Test
    void shouldHoldBackReadsOfLargeBatchesByTheirBytes() { // M11
        append(EPOCH, 500 << 10);
        for (int i = 0; i < 20; i++) {
            read();
            int admitted = Math.min(i + 1, 5);
            soon().until(() -> parsing.size() >= admitted);
        }
        node.partition(0).end().join();
        assertThat(parsing).hasSize(5);

        parseUntil(20);

        assertThat(parsedEnds).hasSize(20);
    }

    @Test
    void shouldGiveNoTurnToReadsThatWaitForTheObjectStore() { // O10
        Partition partition = node.partition(0);
        TestRemoteLogs.Remote remote = offloadOneRecord();
        append(EPOCH + 1, LARGE_BYTES);
        int turns = PartitionLogs.UNPARSED_READS_MAX;
        IntStream.range(0, 2 * turns).forEach(unused -> read(EPOCH + 1, 0));
        partition.end().join();
        soon().until(() -> parsing.size() == turns && node.cold.isIdle());
        remote.gate = new CompletableFuture<>();

        read(EPOCH + 1, 1);
        parseUntil(turns + 1);

        assertThat(parsedEnds).as("the local record has overtaken the others").endsWith(2L);
        remote.gate.complete(null);
        parseUntil(2 * turns + 1);
    }

    @Test
    void shouldResumeAReadThatWasRefusedJustBeforeItsWaitForTheStoreWasReported() { // O10
        TestRemoteLogs.Remote remote = offloadOneRecord();
        int turns = PartitionLogs.UNPARSED_READS_MAX;
        IntStream.range(0, turns).forEach(unused -> read(EPOCH + 1, 0));
        soon().until(() -> parsing.size() == turns);
        AtomicInteger checks = new AtomicInteger();
        remote.gate = new SeemsUnfinished<>(checks);
        remote.gate.complete(null);

        read(EPOCH + 1, 0);
        soon().until(() -> checks.get() == 2); // The second check is the timer's.
        node.partition(0).end().join();

        parseUntil(turns + 1);
    }

    /** Stands for a load that completes directly after the reader has checked it. */
    private static final class SeemsUnfinished<T> extends CompletableFuture<T> {
        private final AtomicInteger checks;

        SeemsUnfinished(AtomicInteger checks) {
            this.checks = checks;
        }

        @Override
        public boolean isDone() {
            checks.incrementAndGet();
            return false;
        }

        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            return new SeemsUnfinished<>(checks);
        }
    }

    private TestRemoteLogs.Remote offloadOneRecord() {
        append(EPOCH, LARGE_BYTES);
        Partition partition = node.partition(0);
        partition.configure(new ReplicaSettings(1, Durability.FLUSHED, false, 1 << 20, 1 << 20)
                .withTiering(TestRemoteLogs.SETTINGS));
        node.reelect(0);
        return setup.remote.offload(partition, 1);
    }

    private void parseUntil(int reads) {
        soon().pollInSameThread().until(() -> {
            while (!parsing.isEmpty()) {
                parsing.remove().run();
            }
            return endedReads.get() == reads;
        });
    }

    @Test
    void shouldEndAWaitingReadThatIsCancelled() {
        read().run();
        append(EPOCH, LARGE_BYTES);

        assertThat(endedReads).hasValue(1);
        assertThat(parsing).isEmpty();
    }

    private Runnable read() {
        return read(EPOCH, 0);
    }

    private Runnable read(int epoch, long offset) {
        return logs.read(
                PARTITION,
                epoch,
                offset,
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
