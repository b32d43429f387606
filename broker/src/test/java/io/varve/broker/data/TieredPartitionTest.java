// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static io.varve.broker.fixture.Polling.soon;
import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.broker.fixture.TestRemoteLogs.Remote;
import io.varve.broker.security.Caller;
import io.varve.loop.Ages;
import io.varve.loop.Loop;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.RejectReason;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierStatus;
import io.varve.replication.WriteMode;
import io.varve.storage.AbortedRange;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogSettings;
import io.varve.transport.ProduceBatch;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A real partition with a remote log in memory. */
@Timeout(60)
@SuppressWarnings("NullAway.Init") // start() sets the fields
class TieredPartitionTest {
    private static final long LATER = 10_000_000_000_000L; // long after the arrival
    private static final int BATCH = TestBatch.of(1, 100).length;

    @TempDir
    private Path path;

    private final TestDataPlane.Setup setup = new TestDataPlane.Setup();
    private TestDataPlane node;
    private Partition partition;
    private Remote remote;

    private void start(int batches) {
        setup.tiering = TestRemoteLogs.SETTINGS;
        node = new TestDataPlane(path, setup);
        partition = node.partition(0);
        remote = setup.remote.of(partition);
        node.fill(0, batches, 100);
        soon().until(() ->
                partition.lastStableOffset() == batches); // The loop publishes it after the acknowledgements.
    }

    @AfterEach
    void stop() {
        node.close();
        soon().untilAsserted(() -> assertThat(setup.remote.heldBlocks).hasValue(0));
        assertThat(remote.openLogs).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 8 << 20})
    void shouldReadEveryRecordOnceAcrossBothTiers(long tailBytes) { // O10
        setup.tailBytes = tailBytes;
        start(20);
        setup.remote.offload(partition, 11);

        assertThat(localStart()).isEqualTo(11);
        assertThat(offset(partition.beginning())).isZero();
        assertThat(read(4, Isolation.ISOLATION_READ_UNCOMMITTED).getLogStartOffset())
                .isZero();
        for (int window : new int[] {1, 2 * BATCH, 1 << 20}) {
            try (TestReader reader = new TestReader(node, 0, 1, window)) {
                assertThat(take(reader, 19)).isEqualTo(range(1, 20));
            }
        }
    }

    @Test
    void shouldDeleteLocallyOnlyWhatTheClaimedManifestHas() { // O6
        start(10);
        assertThat(partition.maintain(Ages.at(LATER)).join()).isZero();
        assertThat(remote.localExpiredOffset).as("O8: the remote log decides").isEqualTo(10);

        remote.upload(6);
        remote.isClaimed = false;
        assertThat(partition.maintain(Ages.at(LATER)).join()).isZero();
        remote.isClaimed = true;
        assertThat(partition.maintain(Ages.at(1_001)).join()).as("too young").isZero();
        assertThat(remote.localExpiredOffset).isZero();
        assertThat(partition.maintain(Ages.at(LATER)).join()).isEqualTo(6);

        remote.logStart = 8; // O8
        assertThat(partition.logStartOffset()).as("local records stay readable").isEqualTo(6);
        assertThat(partition.maintain(Ages.at(1_001)).join()).isEqualTo(8);
        assertThat(partition.logStartOffset()).isEqualTo(8);
    }

    @Test
    void shouldApplyOnlyLocalRetentionToAMirror() { // O20
        start(10);
        partition
                .onMetadata(SoleNode.leads(EPOCH + 1).withMode(WriteMode.MIRROR), SoleNode.ONE)
                .join();

        setup.remote.offload(partition, 10);

        assertThat(localStart()).isEqualTo(10);
        assertThat(remote.localExpiredOffset).isEqualTo(-1);
        assertThat(partition.leaderState().join().orElseThrow().logStartOffset())
                .isZero();
        assertThat(BatchHeader.baseOffset(partition.lastNonEmptyBatch().join().orElseThrow(), 0))
                .as("X11")
                .isEqualTo(9);
        assertThat(reason(partition.trim(4))).isEqualTo(RejectReason.POLICY_VIOLATION);
        assertThat(remote.logStart).isZero();
        remote.end = 6; // The store has missed a trim, which the link must be able to repeat.
        assertThat(partition.lastNonEmptyBatch().join()).isEmpty();
        assertThat(offset(partition.trimCopy(10, EPOCH + 1))).isEqualTo(10);
        assertThat(partition.lastNonEmptyBatch().join()).isEmpty();
    }

    @Test
    void shouldKeepACompactedLogIndependentOfTheStore() { // O16
        setup.log = LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0.5, 0, Long.MAX_VALUE, 0));
        start(10);
        remote.isKnown = false;
        remote.storeError = "the store is down";

        assertThat(offset(partition.trim(4))).isEqualTo(4);
        assertThat(offset(partition.beginning())).isEqualTo(4);
        assertThat(partition.maintain(Ages.at(LATER)).join()).isEqualTo(10);
    }

    @Test
    void shouldTrimTheManifestBeforeTheLocalLog() { // O7
        start(10);
        setup.remote.offload(partition, 6);
        assertThat(offset(partition.trim(2))).isEqualTo(2);
        assertThat(refusal(1)).isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
        assertThat(read(2, Isolation.ISOLATION_READ_UNCOMMITTED).getRecords(0).getOffset())
                .isEqualTo(2);

        remote.storeError = "the store is down";
        assertThat(reason(partition.trim(8))).isEqualTo(RejectReason.KAFKA_STORAGE_ERROR);
        assertThat(localStart()).isEqualTo(6);

        remote.storeError = "";
        assertThat(offset(partition.trim(Partition.HIGH_WATERMARK))).isEqualTo(10);
        assertThat(List.of(remote.logStart, localStart())).containsOnly(10L);
    }

    @Test
    void shouldNotTrimLocallyInALaterEpoch() {
        start(10);
        remote.gate = new CompletableFuture<>();
        CompletableFuture<OffsetAnswer> trim = partition.trim(5);

        node.reelect(0);
        remote.gate.complete(null);

        assertThat(reason(trim)).isEqualTo(RejectReason.NOT_LEADER_OR_FOLLOWER);
        assertThat(localStart()).isZero();
    }

    @Test
    void shouldReportNothingAsDeletedWithoutTheManifest() { // O9
        start(10);
        setup.remote.offload(partition, 6);
        remote.logStart = 3;
        remote.isKnown = false;

        assertThat(partition.logStartOffset()).isZero();
        assertThat(refusal(1)).isEqualTo(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE);
        remote.storeError = "the store is down";
        assertThat(refusal(1)).isEqualTo(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR);
        assertThat(List.of(
                        partition.beginning(),
                        partition.at(0, ReadIsolation.UNCOMMITTED),
                        partition.atNewestTime(ReadIsolation.UNCOMMITTED),
                        partition.lastUploaded(),
                        partition.endOfEpoch(EPOCH - 1)))
                .extracting(TieredPartitionTest::reason)
                .containsOnly(RejectReason.KAFKA_STORAGE_ERROR);
        assertThat(offset(partition.endOfEpoch(EPOCH))).isEqualTo(10);
        assertThat(read(6, Isolation.ISOLATION_READ_UNCOMMITTED).getRecordsCount())
                .isEqualTo(4);
    }

    @Test
    void shouldFailAReadOfRecordsThatTheStoreLacks() { // O9
        start(10);
        setup.remote.offload(partition, 9);

        remote.blocks.remove(3L);
        assertThat(refusal(4)).isEqualTo(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR);
        remote.blocks.put(3L, remote.blocks.lastEntry().getValue());
        assertThat(refusal(4)).isEqualTo(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR);
        remote.storeError = "the object is corrupt";
        assertThatThrownBy(() -> read(0, Isolation.ISOLATION_READ_UNCOMMITTED))
                .hasMessageContaining("partition orders-0: the object is corrupt");
    }

    @Test
    void shouldContinueRemotelyWhenRetentionOvertakesALocalRead() { // O10
        setup.tailBytes = 0;
        start(10);
        CompletableFuture<Object> first = new CompletableFuture<>();
        var request = new io.varve.replication.ReadRequest(0, EPOCH, 1, 1);

        partition.read(request, new ReadListener() {
            @Override
            public int permit(int wantedBytes) { // It is called directly before the read of the files.
                setup.remote.offload(partition, 6);
                return wantedBytes;
            }

            @Override
            public void onDelivery(Delivery delivery) {
                delivery.batches().release();
                first.complete(delivery.nextOffset());
            }

            @Override
            public void onEnd(RejectReason reason, String message) {
                first.complete(message);
            }
        });

        assertThat(first.join()).isEqualTo(1L);
        assertThat(localStart()).isEqualTo(6);
    }

    @Test
    void shouldServeTheOtherPartitionsOfAConnectionWhileTheStoreHangs() { // O10
        setup.connectionBytes = 1;
        start(6);
        setup.remote.offload(partition, 6);
        node.fill(1, 3, 100);
        try (TestReader reader = new TestReader(node, 0, 0, 1 << 20)) {
            soon().until(() -> reader.readyDeliveries() == 1 && isPaused(reader.handles.get(0)));
            reader.open(1, 0, 1 << 20);
            remote.gate = new CompletableFuture<>();

            assertThat(List.of(reader.takeFrom(), reader.takeFrom(), reader.takeFrom(), reader.takeFrom()))
                    .containsExactly(0, 1, 1, 1);
            assertThat(node.readBudget().usedBytes()).isZero();
            remote.gate.complete(null);
            assertThat(take(reader, 5)).isEqualTo(range(1, 6));
        }
    }

    @Test
    void shouldResumeAReaderThatWasRefusedJustBeforeItsWaitForTheStoreWasReported() { // O10
        setup.connectionBytes = 1;
        start(6);
        setup.remote.offload(partition, 6);
        try (TestReader reader = new TestReader(node, 0, 0, 1 << 20)) {
            soon().until(() -> reader.readyDeliveries() == 1 && isPaused(reader.handles.get(0)));

            reader.session.passTurn(reader.handles.get(0));

            assertThat(take(reader, 6)).isEqualTo(range(0, 6));
        }
    }

    private boolean isPaused(ReadHandle handle) {
        synchronized (node.readBudget()) {
            return handle.isPaused;
        }
    }

    @Test
    void shouldHideAbortedRemoteRecordsAndUploadOnlyStableOnes() { // O3, T16
        start(1);
        TestProducer producer = new TestProducer(node, "billing");
        LongStream.range(0, 4).forEach(unused -> producer.send(0, 10));
        remote.upload(5);
        assertThat(remote.end).isEqualTo(1);
        producer.end(false);
        producer.send(0, 10);
        producer.end(true);

        RemoteLog.Block block = remote.local().read(2, 1).join();
        block.release();
        assertThat(block.aborted())
                .containsExactly(new AbortedRange(producer.identity().id(), 1, 5));
        setup.remote.offload(partition, 8);

        assertThat(localStart()).isEqualTo(8);
        assertThat(read(1, Isolation.ISOLATION_READ_COMMITTED).getRecords(0).getOffset())
                .isEqualTo(6);
        assertThat(read(2, Isolation.ISOLATION_READ_UNCOMMITTED).getRecords(0).getOffset())
                .isEqualTo(2);
    }

    @Test
    void shouldFindTimesInBothTiers() { // O11
        start(0);
        LongStream.of(100, 300, 900, 200, 400, 900, 500).forEach(this::appendAt);
        setup.remote.offload(partition, 4);

        assertThat(at(250)).isEqualTo(1);
        assertThat(at(901)).as("the end").isEqualTo(7);
        assertThat(offset(partition.atNewestTime(ReadIsolation.UNCOMMITTED))).isEqualTo(2);
        partition.trim(3).join();
        assertThat(List.of(at(0), at(250))).containsExactly(3L, 4L);
        assertThat(offset(partition.atNewestTime(ReadIsolation.UNCOMMITTED))).isEqualTo(5);
    }

    @Test
    void shouldSearchAgainWhatRetentionDeletedDuringASearch() { // O11
        start(0);
        LongStream.of(100, 200, 300, 400).forEach(this::appendAt);
        setup.remote.offload(partition, 1);
        CompletableFuture<Void> gate = new CompletableFuture<>();
        remote.gate = gate;
        CompletableFuture<OffsetAnswer> found = partition.at(200, ReadIsolation.UNCOMMITTED);
        soon().until(() -> gate.getNumberOfDependents() > 0);

        setup.remote.offload(partition, 3);
        gate.complete(null);

        assertThat(offset(found)).isEqualTo(1);
    }

    @Test
    void shouldGiveUpALookupByTimeWhileTheStoreHangs() { // O11
        Loop.Factory real = setup.loops;
        setup.loops = (name, endOfTurn, onFailure) -> withFastTimers(real.open(name, endOfTurn, onFailure));
        start(3);
        setup.remote.offload(partition, 3);
        remote.gate = new CompletableFuture<>();
        var query = OffsetQuery.newBuilder().setTopic(NAME).setTimestampMs(1);

        var found = node.plane
                .queries()
                .find(List.of(query.build(), query.setPartition(1).build()), Duration.ofMinutes(1));

        soon().until(found::isDone);
        assertThat(found.join().get(0).getError().getReason()).isEqualTo(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR);
        assertThat(found.join().get(0).getError().getMessage()).contains("did not answer a lookup by time within 10 s");
        assertThat(found.join().get(1).hasError()).isFalse();
    }

    private static Loop withFastTimers(Loop loop) {
        return (Loop) Proxy.newProxyInstance(
                Loop.class.getClassLoader(), new Class<?>[] {Loop.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("schedule")) {
                        arguments[0] = (long) arguments[0] / 100;
                    }
                    return method.invoke(loop, arguments);
                });
    }

    @Test
    void shouldWaitForASlowStoreToTellTheTimeOfARecord() {
        start(3);
        setup.remote.offload(partition, 3);
        remote.gate = new CompletableFuture<>();
        var query = OffsetQuery.newBuilder().setTopic(NAME).setOffset(1).build();
        var found = node.plane.queries().find(List.of(query), Duration.ofMinutes(1));
        partition.end().join();

        try (TestReader later = new TestReader(node, 0, 0, 1)) {
            soon().until(() -> later.emptyDeliveries() == 1);
            remote.gate.complete(null);
        }

        assertThat(found.join().get(0).getTimestampMs()).isEqualTo(1_000);
    }

    @Test
    void shouldComputeTheUploadLagFromTheLog() { // O12
        start(10);
        remote.upload(4);
        partition.maintain(Ages.at(0)).join();
        assertThat(status().lagBytes()).isEqualTo(6L * BATCH);

        soon().until(() -> partition
                .maintain(Ages.at(0))
                .thenApply(start -> status().lagMillis() > 0)
                .join());

        remote.upload(10);
        assertThat(status()).returns(0L, TierStatus::lagBytes).returns(0L, TierStatus::lagMillis);
    }

    @Test
    void shouldGiveTheUploaderNothingAfterItsEpoch() {
        start(2);
        var local = remote.local();
        long crc = ByteBuffer.wrap(TestBatch.of(1, 100)).getInt(BatchHeader.CRC_AT) & 0xffffffffL;
        assertThat(local.crcBefore(2).join()).isEqualTo(crc);
        assertThat(local.stableOffset()).isEqualTo(2);

        node.reelect(0);

        assertThat(local.stableOffset()).isEqualTo(-1);
        assertThatThrownBy(() -> local.read(0, 1).join()).hasMessageContaining("does not lead");
        assertThat(remote.openLogs).hasValue(1);
        assertThat(remote.local().leaderEpoch()).isEqualTo(EPOCH + 1);
    }

    private TierStatus status() {
        return partition.tierStatus().orElseThrow();
    }

    private long localStart() {
        return partition.status().positions().localStartOffset();
    }

    private void appendAt(long timestampMillis) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        builder.tryAppend(timestampMillis, (byte[]) null, new byte[1], List.of());
        ByteBuffer batch = builder.build();
        byte[] bytes = new byte[batch.remaining()];
        batch.get(bytes);
        TestProducer.append(
                node,
                Caller.cluster(),
                new ProduceBatch(0, TestDataPlane.TOPIC, 0, 0, Acks.ACKS_ALL, 0, node.buffer(bytes)),
                AppendOptions.DEFAULT);
    }

    private long at(long timestampMillis) {
        return offset(partition.at(timestampMillis, ReadIsolation.UNCOMMITTED));
    }

    private ReadResponse read(long offset, Isolation isolation) {
        return startRead(offset, isolation).join();
    }

    private ErrorReason refusal(long offset) {
        return TestProducer.refusal(() -> startRead(offset, Isolation.ISOLATION_READ_UNCOMMITTED))
                .getReason();
    }

    private CompletableFuture<ReadResponse> startRead(long offset, Isolation isolation) {
        ReadSession session = node.plane.reads(Caller.cluster(), (why, othersWait) -> {});
        return session.read(ReadRequest.newBuilder()
                        .setTopic(NAME)
                        .setOffset(offset)
                        .setIsolation(isolation)
                        .build())
                .whenComplete((response, failure) -> session.close());
    }

    private static List<Long> take(TestReader reader, int batches) {
        List<Long> offsets = new ArrayList<>();
        while (offsets.size() < batches) {
            ByteBuffer bytes = ByteBuffer.wrap(reader.take());
            for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
                offsets.add(BatchHeader.baseOffset(bytes, at));
            }
        }
        return offsets;
    }

    private static List<Long> range(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    private static long offset(CompletableFuture<OffsetAnswer> answer) {
        assertThat(answer.join()).isInstanceOf(OffsetAnswer.Found.class);
        return ((OffsetAnswer.Found) answer.join()).offset();
    }

    private static RejectReason reason(CompletableFuture<OffsetAnswer> answer) {
        return ((OffsetAnswer.Refused) answer.join()).reason();
    }
}
