// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.hold;

import static io.varve.broker.fixture.TestDataPlane.TOPIC;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_DISK_FULL;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.loop.Ages;
import io.varve.loop.LoopClock;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeQueueHoldsRequest;
import io.varve.proto.internal.v1.DescribeQueueHoldsResponse;
import io.varve.proto.internal.v1.QueueHold;
import io.varve.proto.internal.v1.QueuePosition;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.v1.Error;
import io.varve.queue.state.QueueStates;
import io.varve.replication.AppendResult;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 leads two partitions of four expired records. A queue has finished one record of the first, and all of the second. */
@SuppressWarnings("NullAway.Init")
class HeldPartitionsTest {

    @AutoClose
    private TestDataPlane node;

    private PartitionWriter writer;
    private HeldPartitions held;
    private volatile boolean isFollowerNearlyFull;

    @BeforeEach
    void expire(@TempDir Path directory) {
        var setup = new TestDataPlane.Setup();
        setup.log = setup.log.withRetention(LogSettings.UNLIMITED, 1);
        node = new TestDataPlane(directory, setup);
        node.image.plus(new MetadataRecord.QueueTopicRecord(TOPIC)).coordinate(QueueStates.TOPIC);
        node.peers.service = (request, timeout) -> completedFuture(DescribeQueueHoldsResponse.newBuilder()
                .setDiskNearlyFull(isFollowerNearlyFull)
                .build());
        var mailers = QueuePositions.newBuilder()
                .setQueue("mailers")
                .setTopicId(Uuids.toBytes(TOPIC))
                .putPartitions(
                        0,
                        QueuePosition.newBuilder()
                                .setFirstUnfinishedOffset(1)
                                .setEndOffset(1)
                                .build())
                .putPartitions(
                        1,
                        QueuePosition.newBuilder()
                                .setFirstUnfinishedOffset(4)
                                .setEndOffset(4)
                                .build());
        var holds = new QueueHolds(
                node.image,
                shard -> completedFuture(shard == 0 ? List.of(mailers.build()) : List.of()),
                new Controller(command -> new CompletableFuture<>(), node.image, UUID::randomUUID),
                Runnable::run);
        AppendGate roomy = new AppendGate() {
            @Override
            public int throttleMillis() {
                return 0;
            }

            @Override
            public @Nullable String refusal() {
                return null;
            }
        };
        writer = new PartitionWriter(roomy, TestDataPlane.MAX_BATCH, setup.allocator, LoopClock.SYSTEM, nanos -> {});
        held = new HeldPartitions(
                holds, node.router, () -> Stream.of(node.partition(0), node.partition(1)), writer, roomy);
        List.of(0, 1).forEach(partition -> node.fill(partition, 4, 10));
        holds.retain(offsets -> Stream.of(node.partition(0), node.partition(1)).forEach(partition -> {
                    partition.hold().moveTo(offsets.applyAsLong(partition.id()));
                    partition
                            .maintain(Ages.at(System.currentTimeMillis() + 3_600_000))
                            .join();
                }))
                .join();
    }

    /** Returns why an empty buffer is refused, which is its size unless the partition is held. */
    private Error refusal(int partition) {
        held.check();
        var write = new PartitionWriter.Write() {
            @Override
            protected void onAnswer(AppendResult result) {}

            @Override
            protected void onNotSubmitted(Error error) {}
        };
        return BrokerException.errorOf(
                catchThrowable(() -> writer.check(node.partition(partition), ByteBuffer.allocate(0), write)));
    }

    @Test
    void shouldRefuseWritesToTheHeldPartitionOnlyWhileAFollowersDiskIsNearlyFull() {
        assertThat(refusal(0).getReason()).isNotEqualTo(ERROR_REASON_DISK_FULL);

        isFollowerNearlyFull = true;
        assertThat(refusal(0).getReason()).isEqualTo(ERROR_REASON_DISK_FULL);
        assertThat(refusal(0).getMessage()).contains("node 2", "queue mailers");
        assertThat(refusal(1).getReason()).isNotEqualTo(ERROR_REASON_DISK_FULL);

        isFollowerNearlyFull = false;
        assertThat(refusal(0).getReason()).isNotEqualTo(ERROR_REASON_DISK_FULL);
    }

    @Test
    void shouldCountWhatTheQueueHoldsAndWhatATrimHasTakenFromIt() {
        assertThat(node.partition(0).logStartOffset()).isEqualTo(1);
        assertThat(node.partition(1).logStartOffset()).isEqualTo(4);

        node.partition(0).trim(3).join();

        assertThat(held.describe(DescribeQueueHoldsRequest.getDefaultInstance())
                        .join()
                        .getHoldsList())
                .extracting(QueueHold::getQueue, QueueHold::getHeldRecords, QueueHold::getLostRecords)
                .containsExactly(tuple("mailers", 1L, 2L));
    }
}
