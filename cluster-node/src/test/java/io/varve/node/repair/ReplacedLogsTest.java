// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.node.partition.TestReplicas;
import io.varve.node.upkeep.Job;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.record.BatchFilter;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 has a full disk and the old copy of a log, which it deletes once the leader, node 2, has proved that its own is whole (H10). */
class ReplacedLogsTest implements PeerCalls {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final LogId ID = new LogId(TOPIC, 0);

    private final ArrayDeque<CompletableFuture<ScrubReplicaResponse>> calls = new ArrayDeque<>();
    private MetadataImage image =
            MetadataImage.EMPTY.plus(new MetadataRecord.TopicRecord(TOPIC, "t", new TreeMap<>(), Durability.FLUSHED));
    private DataDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void replaceTheLog() throws Exception {
        directory = TestReplicas.directory(new SimFs(1), Path.of("/data"));
        PartitionLog old = directory.create(ID, LogSettings.DEFAULT);
        old.stage(Chunk.copyOf(BatchFilter.empty(0, 10, 1, -1), UnpooledByteBufAllocator.DEFAULT));
        old.markDamaged("for the test").join();
        log = directory.startAfresh(ID);
        register(2, 20);
        register(3, 30);
        lead(2);
    }

    @AfterEach
    void close() throws Exception {
        directory.close();
    }

    @Test
    void shouldDeleteTheOldCopyWhenTheLeaderIsWhole() throws Exception {
        scrubInTwoSteps(() -> {}, 900);

        assertThat(directory.replacedLogs()).isEmpty();
    }

    @Test
    void shouldKeepItWhenTheLeaderRestartsDuringTheScrub() throws Exception {
        scrubInTwoSteps(() -> register(2, 21), 900);

        assertThat(directory.replacedLogs()).containsExactly(ID);
    }

    @Test
    void shouldKeepItWhenTheLeaderLeavesTheIsrDuringTheScrub() throws Exception {
        scrubInTwoSteps(() -> lead(3), 900);

        assertThat(directory.replacedLogs()).containsExactly(ID);
    }

    @Test
    void shouldKeepItWhenTheLeaderIsRebuiltBeforeTheMetadataSaysSo() throws Exception {
        scrubInTwoSteps(() -> {}, 0);

        assertThat(directory.replacedLogs()).containsExactly(ID);
    }

    @Test
    void shouldKeepItWhenTheLeaderLacksCommittedOffsets() throws Exception {
        log.stage(Chunk.copyOf(BatchFilter.empty(0, 1_000, 1, -1), UnpooledByteBufAllocator.DEFAULT));
        log.checkpointHighWatermark(1_000);

        sweep();
        answer(900, true, 900);

        assertThat(directory.replacedLogs()).containsExactly(ID);
    }

    @Test
    void shouldKeepItWhenRecordsAreReportedLostDuringTheScrub() throws Exception {
        var notice = new DataLoss(0, 0, 2, 2, 1, new LossEstimate(900, 900, 0), 0);

        scrubInTwoSteps(() -> image = image.plus(new MetadataRecord.DataLossRecord(TOPIC, notice)), 900);

        assertThat(directory.replacedLogs()).containsExactly(ID);
    }

    private void scrubInTwoSteps(Runnable between, long lastLogEndOffset) {
        CompletableFuture<?> swept = sweep();
        answer(700, false, 900);
        between.run();
        answer(900, true, lastLogEndOffset);
        assertThat(swept).isCompleted();
    }

    private CompletableFuture<?> sweep() {
        var node = new RepairNode(directory, () -> image, _ -> Optional.empty(), this, Runnable::run);
        var job = new ReplacedLogs(node, () -> true, () -> CompletableFuture.completedFuture(true), Duration.ZERO);
        return ((Job.Later) job.step(0)).result();
    }

    private void answer(long nextOffset, boolean finished, long logEndOffset) {
        calls.remove()
                .complete(ScrubReplicaResponse.newBuilder()
                        .setNextOffset(nextOffset)
                        .setFinished(finished)
                        .setLogEndOffset(logEndOffset)
                        .build());
    }

    private void register(int node, long epoch) {
        image = image.plus(new MetadataRecord.BrokerRecord(new BrokerImage(
                node,
                epoch,
                new BrokerImage.Identity(TOPIC, new UUID(node, epoch)),
                List.of(),
                "",
                new FeatureRange(1, FeatureRange.BASELINE),
                new BrokerImage.Liveness(false, false, epoch),
                List.of())));
    }

    private void lead(int node) {
        image = image.plus(new MetadataRecord.PartitionRecord(
                TOPIC,
                new PartitionImage(
                        0,
                        new PartitionImage.Assignment(List.of(1, 2, 3), List.of(TOPIC, TOPIC, TOPIC)),
                        new PartitionImage.InSync(List.of(node), List.of(), List.of()),
                        new PartitionImage.Leadership(node, node),
                        node,
                        1,
                        Durability.FLUSHED,
                        -1)));
    }

    @Override
    public <R extends Message> CompletableFuture<R> call(int nodeId, Message request, Class<R> type, Duration timeout) {
        calls.add(new CompletableFuture<>());
        return calls.getLast().thenApply(type::cast);
    }

    @Override
    public int self() {
        return 1;
    }
}
