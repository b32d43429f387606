// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.SoleNode;
import io.varve.loop.Ages;
import io.varve.node.upkeep.Compactor;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.replication.ProducerReplay;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSettings;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The compactor, a leading partition and its log together (T19, T20). */
class CompactionOfTransactionsTest {
    private static final LogSettings COMPACTED =
            LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 0));

    private DataDirectory logs;
    private LoopGroup loops;
    private PartitionLog log;
    private Partition partition;
    private Compactor compactor;

    @BeforeEach
    void lead(@TempDir Path directory) throws Exception {
        logs = TestReplicas.directory(new SimFs(1), Path.of("/data"));
        log = logs.create(new LogId(new UUID(3, 3), 0), COMPACTED);
        loops = new LoopGroup(1, 0);
        partition = Partition.open("keys-0", TestReplicas.settings(1), log, TestReplicas.runtime(loops, 1));
        partition.onMetadata(SoleNode.leads(1), SoleNode.ONE).get(10, TimeUnit.SECONDS);
        compactor = TestReplicas.compactor(partition, log, directory, 5000).compactor();
    }

    @AfterEach
    void close() throws Exception {
        partition.close("the test ends").get(10, TimeUnit.SECONDS);
        logs.close();
        loops.close();
    }

    @Test
    void shouldWaitForAnOpenTransactionAndThenRemoveItsAbortedRecords() throws Exception {
        append(data(-1, "committed"), data(7, "aborted"));
        compact();
        assertThat(log.compactedEndOffset()).isZero();

        append(abort(7), data(7, "aborted"), abort(7));
        compact();
        compact();

        assertThat(stored()).as("the last marker of a known producer stays").containsExactly("0 committed", "4 marker");
        assertThat(log.tombstoneHorizon()).isEqualTo(3);
    }

    @Test
    void shouldNotReplayATransactionAsOpenAfterItsMarkerWasRemoved() throws Exception {
        append(data(7, "aborted"));
        log.writeProducerSnapshot(1, ProducerReplay.of(log, "keys-0", 0, true).encode());
        append(abort(7));
        log.roll().join();
        for (int i = 0; i < 2; i++) {
            CompactionRequest producerExpired = new CompactionRequest(Ages.at(5000), 2, 2, id -> false, 1 << 20);
            try (CompactionPass pass = log.compaction(producerExpired).orElseThrow()) {
                while (!pass.isDone()) {
                    pass.step(1 << 20, 5000);
                }
            }
        }

        assertThat(stored()).isEmpty();
        assertThat(ProducerReplay.of(log, "keys-0", 0, true).transactions().lastStableOffset(2))
                .isEqualTo(2);
    }

    @Test
    void shouldReportItsBacklogUntilAPassHasRemovedIt(@TempDir Path directory) throws Exception {
        append(data(-1, "old"), data(-1, "new"));
        log.roll().join();
        Compactor stopped =
                TestReplicas.compactor(partition, log, directory, 5000).compactor();
        stopped.userTopics().step(1);
        stopped.userTopics().suspend();
        assertThat(stopped.backlogBytes()).isEqualTo(log.sizeBytes());

        assertThat(TestReplicas.round(compactor.userTopics())).isZero();
        assertThat(TestReplicas.round(compactor.userTopics())).isPositive();
        assertThat(compactor.backlogBytes()).isZero();
        assertThat(compactor.movedBytes()).isGreaterThan(stopped.backlogBytes());
    }

    private void compact() throws Exception {
        log.roll().join();
        TestReplicas.round(compactor.userTopics());
    }

    /** Appends as a coordinator does, which needs neither sequences nor another coordinator's consent. */
    private void append(ByteBuffer... batches) throws Exception {
        for (ByteBuffer batch : batches) {
            CompletableFuture<AppendResult> result = new CompletableFuture<>();
            Chunk chunk =
                    Chunk.of(UnpooledByteBufAllocator.DEFAULT.directBuffer().writeBytes(batch));
            long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
            partition.appendAll(List.of(new Append(chunk, AckLevel.ALL, 1, deadlineNanos, result::complete)));
            assertThat(result.get(10, TimeUnit.SECONDS)).isNotInstanceOf(AppendResult.Rejected.class);
        }
        await().until(() -> partition.highWatermark() == log.writtenEndOffset());
    }

    private List<String> stored() throws Exception {
        List<String> found = new ArrayList<>();
        for (long next = 0; next < log.writtenEndOffset(); ) {
            ByteBuf batches = log.read(next, 1 << 20, Long.MAX_VALUE, UnpooledByteBufAllocator.DEFAULT);
            BatchReader reader = BatchReader.withControl(batches.nioBuffer(), 1 << 20);
            reader.forEachRemaining(record -> found.add(record.offset() + " "
                    + (reader.isControl() ? "marker" : StandardCharsets.UTF_8.decode(record.value()))));
            next = reader.nextOffset();
            batches.release();
        }
        return found;
    }

    private static ByteBuffer data(long producerId, String value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
        builder.tryAppend(1000, new byte[] {'k'}, value.getBytes(StandardCharsets.UTF_8), List.of());
        ByteBuffer batch = builder.build();
        if (producerId >= 0) {
            BatchHeader.setProducer(batch, 0, producerId, (short) 0, BatchHeader.NO_SEQUENCE, true);
        }
        return batch;
    }

    private static ByteBuffer abort(long producerId) {
        return new TransactionMarker(producerId, (short) 0, false, 1).encode(1000);
    }
}
