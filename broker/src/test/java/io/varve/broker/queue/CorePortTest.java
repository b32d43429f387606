// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.metadata.image.GroupConfigCatalog.AUTO_OFFSET_RESET;
import static io.varve.metadata.image.GroupConfigCatalog.DEAD_LETTER_TOPIC;
import static io.varve.metadata.image.GroupConfigCatalog.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.queue.TestWorker.Taken;
import io.varve.broker.security.Caller;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueueStatus;
import io.varve.queue.scan.BatchScanner;
import io.varve.queue.state.StateMessages;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a core gets from a real log, the real coordinator and the real dead-letter writer. */
class CorePortTest extends QueueFixture {
    private static final QueuePartition KEY = new QueuePartition(QUEUE, TestDataPlane.TOPIC, 0);

    private QueueStatus status() {
        return broker.queues.parts.cores().statuses(KEY::equals).join().get(KEY);
    }

    private static void until(Callable<Boolean> condition) {
        soon().until(condition);
    }

    private TestWorker openWorker() {
        TestWorker worker = worker();
        until(() -> status().stall().cause() != QueueStatus.Cause.OPENING);
        return worker;
    }

    private void appendOne(long timestampMillis, String key, RecordHeader... headers) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        batch.tryAppend(timestampMillis, key.getBytes(StandardCharsets.UTF_8), new byte[1], List.of(headers));
        append(batch.build());
    }

    @ParameterizedTest
    @CsvSource({"earliest, 0", "by_duration:PT1H, 1", "latest, 2"})
    void shouldBeginWhereTheResetPolicySays(String policy, long firstOffset) {
        start();
        configure(QUEUE, Map.of(AUTO_OFFSET_RESET, policy));
        appendOne(1_000, "old");
        appendOne(System.currentTimeMillis(), "recent");

        TestWorker worker = openWorker();
        appendOne(System.currentTimeMillis(), "new");

        assertThat(worker.drain(1)).containsExactly(firstOffset);
    }

    @Test
    void shouldDiscardNoRemoteRecordWhileTheStoreIsDown() { // O9
        TestRemoteLogs[] logs = new TestRemoteLogs[1];
        start(setup -> {
            setup.tiering = TestRemoteLogs.SETTINGS;
            logs[0] = setup.remote;
        });
        node.fill(0, 5, 10);
        TestRemoteLogs.Remote remote = logs[0].offload(node.partition(0), 4);
        remote.isKnown = false;
        remote.storeError = "the store is down";

        TestWorker worker = openWorker();
        assertThat(worker.fetch(1, Duration.ofMillis(30))).isEmpty();
        remote.isKnown = true;
        remote.storeError = "";

        assertThat(worker.drain(5)).containsExactly(0L, 1L, 2L, 3L, 4L);
    }

    @Test
    void shouldOpenAQueueWithALookBackWhileTheStoreIsDownOnlyIfItHasState() { // O9
        TestRemoteLogs[] logs = new TestRemoteLogs[1];
        start(setup -> {
            setup.tiering = TestRemoteLogs.SETTINGS;
            logs[0] = setup.remote;
        });
        configure(QUEUE, Map.of(AUTO_OFFSET_RESET, "by_duration:PT1H"));
        configure("archivers", Map.of(AUTO_OFFSET_RESET, "by_duration:PT1H"));
        node.fill(0, 5, 10);
        openWorker().close();
        broker.queues.parts.cores().closeUnused(KEY::equals).join();
        TestRemoteLogs.Remote remote = logs[0].offload(node.partition(0), 4);
        remote.isKnown = false;
        remote.storeError = "the store is down";
        appendOne(System.currentTimeMillis(), "new");

        TestWorker withoutState = session(Caller.cluster(), "archivers").attach();
        assertThat(openWorker().drain(1)).containsExactly(5L);

        remote.isKnown = true;
        remote.storeError = "";
        assertThat(withoutState.drain(1)).containsExactly(5L);
    }

    @Test
    void shouldSkipAbortedRecordsAndMarkersAndWaitForOpenTransactionsByDefault() {
        start();
        configure(QUEUE, Map.of(AUTO_OFFSET_RESET, "latest"));
        TestProducer producer = new TestProducer(node, "billing");
        long committed = producer.send(0, 10);
        TestWorker worker = openWorker();
        assertThat(worker.fetch(1, Duration.ofMillis(30))).isEmpty();
        var queue = DescribeQueuesRequest.newBuilder().addQueues(QUEUE).build();
        assertThat(broker.broker
                        .queues()
                        .admin()
                        .describeQueues(Caller.cluster(), queue)
                        .join()
                        .getQueues(0)
                        .getPartitions(0)
                        .getLag())
                .isEqualTo(1);

        producer.end(true);
        producer.send(0, 10);
        producer.end(false);
        node.fill(0, 1, 10);

        assertThat(worker.drain(2)).containsExactly(committed, 4L);
        assertThat(status().firstUnfinishedOffset()).isEqualTo(5);
    }

    @Test
    void shouldScanBatchesInOrderForAnOrderedQueue() {
        start();
        configure(QUEUE, Map.of(ORDER, "key"));
        TestWorker worker = openWorker();
        List.of("a", "a", "b").forEach(key -> appendOne(1_000, key));

        Taken first = worker.fetch(3);
        assertThat(first.offsets()).containsExactly(0L, 2L);
        assertThat(worker.acknowledge(first, Ack.Action.ACCEPT)).isEmpty();

        assertThat(worker.drain(1)).containsExactly(1L);
    }

    @Test
    void shouldHoldBackADelayedRecordOnceTheTopicHasDelays() {
        start();
        TestWorker worker = openWorker();
        node.configure(TopicConfigCatalog.DELAYED_DELIVERY, "true");
        broker.queues.imageChanged();
        String due = Long.toString(System.currentTimeMillis() + 3_600_000);

        appendOne(1_000, "later", RecordHeader.of(BatchScanner.DELIVER_AT_HEADER, due));
        appendOne(1_000, "now");

        assertThat(worker.drain(1)).containsExactly(1L);
        assertThat(status().records().delayed()).isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "GZIP"})
    void shouldSliceALargeBatchOnlyIfLittleOfItIsAcquired(BatchCodec codec) {
        start();
        BatchBuilder batch = new BatchBuilder(codec, 1 << 20);
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            byte[] value = new byte[100];
            random.nextBytes(value);
            batch.tryAppend(1_000, (byte[]) null, value, List.of());
        }
        append(batch.build());
        TestWorker worker = worker();

        assertThat(worker.fetch(1).sent()).containsExactly(0L);
        assertThat(worker.fetch(2).sent()).containsExactly(1L, 2L);
        assertThat(broker.queues.parts.slicersBytes).hasPositiveValue();
        assertThat(worker.fetch(50).sent()).hasSize(100);
    }

    @Test
    void shouldReadRetriesAndABacklogFromTheDiskWithinASmallBudget() {
        start(setup -> {
            setup.tailBytes = 0;
            setup.readBudgetBytes = 256 << 10;
        });
        node.fill(0, 100, 10_000);
        TestWorker worker = worker();
        Taken slow = worker.fetch(1);
        List<Long> offsets = new ArrayList<>(worker.drain(99));

        worker.acknowledge(slow, Ack.Action.RELEASE);
        offsets.addAll(0, worker.drain(1));

        assertThat(offsets).isEqualTo(LongStream.range(0, 100).boxed().toList());
    }

    @Test
    void shouldNotKeepAWholeBacklogInMemoryForAFewDelayedRecords() {
        start(setup -> setup.tailBytes = 0);
        node.configure(TopicConfigCatalog.DELAYED_DELIVERY, "true");
        broker.queues.imageChanged();
        String due = Long.toString(System.currentTimeMillis() + 3_600_000);
        for (int i = 0; i < 80; i++) {
            appendOne(1_000, "later", RecordHeader.of(BatchScanner.DELIVER_AT_HEADER, due));
            node.fill(0, 1, 200_000);
        }
        TestWorker worker = worker();

        for (int i = 0; i < 80; i++) {
            assertThat(worker.drain(1)).containsExactly(2L * i + 1);
            assertThat(node.readBudget().usedBytes()).isLessThan(10 << 20);
        }
        assertThat(status().records().delayed()).isEqualTo(80);
    }

    @Test
    void shouldCountRecordsThatWereTrimmedBeforeTheCoreOpenedAsExpired() {
        start();
        node.fill(0, 5, 10);
        openWorker().close();
        broker.queues.parts.cores().closeUnused(KEY::equals).join();
        node.partition(0).trim(3).join();

        assertThat(worker().drain(2)).containsExactly(3L, 4L);
        assertThat(status().totals().expired()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"2, 4, 0", "9, 0, 3"})
    void shouldDeliverRecordsThatReplacedThoseOfTheStoredState(long endOffset, int lastReadEpoch, long firstOffset) {
        start();
        node.fill(0, 3, 10);
        var open = OpenQueueStateRequest.newBuilder()
                .setKey(StateMessages.key(KEY))
                .setLeaderEpoch(TestDataPlane.EPOCH - 1)
                .setPartitionCount(TestDataPlane.PARTITIONS);
        var states = broker.queues.parts.states();
        QueueHead.Builder head = states.open(open.build()).join().head().toBuilder();
        head.setSequence(1).setEndOffset(endOffset).setLastReadEpoch(lastReadEpoch);
        states.write(KEY, head.build(), new TreeMap<>()).join();

        TestWorker worker = openWorker();
        node.fill(0, 1, 10);

        assertThat(worker.drain(1)).containsExactly(firstOffset);
    }

    @Test
    void shouldCopyARejectedRecordToTheDeadLetterTopic() throws Exception {
        start();
        UUID target = node.addTopic("dlq.mailers", 1, Map.of(TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true"));
        configure(QUEUE, Map.of(DEAD_LETTER_TOPIC, "dlq.mailers"));
        node.fill(0, 1, 10);
        TestWorker worker = worker();

        assertThat(worker.acknowledge(worker.fetch(1), Ack.Action.REJECT)).isEmpty();

        until(() -> status().firstUnfinishedOffset() == 1);
        assertThat(node.plane.queries().status(target, 0).orElseThrow().positions())
                .satisfies(log -> assertThat(log.highWatermark()).isEqualTo(1));
        assertThat(status().totals().discarded()).isZero();
    }

    @Test
    void shouldGiveEachQueueEveryRecord() {
        start();
        configure("archivers", Map.of());
        node.fill(0, 2, 10);

        assertThat(worker().drain(2)).containsExactly(0L, 1L);
        assertThat(session(Caller.cluster(), "archivers").attach().drain(2)).containsExactly(0L, 1L);
    }
}
