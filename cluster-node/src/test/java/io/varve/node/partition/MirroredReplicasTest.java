// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static io.varve.node.partition.ReplicaSet.get;
import static io.varve.node.partition.ReplicaSet.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.loop.Ages;
import io.varve.node.partition.ReplicaSet.Node;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ProducerReplay;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogSettings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replicas of a mirror, on real logs (X4 to X12, X22). */
@SuppressWarnings("NullAway.Init") // start() sets the field
class MirroredReplicasTest {
    private static final long FAR = 7_000_000_000L;
    private static final int CACHED = 1 << 20;
    private static final LogSettings COMPACTED =
            LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 1000));

    @TempDir
    Path directory;

    @AutoClose
    private ReplicaSet replicas;

    @ParameterizedTest
    @ValueSource(ints = {0, CACHED})
    void shouldReplicateAndRecoverLargeGapsWithoutRaisingAHorizon(int tailCacheBytes) throws Exception {
        start(LogSettings.DEFAULT, tailCacheBytes);
        copy(data(FAR, 1, "v"));
        Node away = replicas.node(3);
        replicas.awaitReplication();
        replicas.disconnect(away);
        copy(data(2 * FAR, 2, "v"), data(2 * FAR + 9, 3, "v"));

        replicas.restart(away, false);
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();
        replicas.elect(away);

        for (Node node : replicas.inSync()) {
            assertThat(offsets(node)).containsExactly(FAR, 2 * FAR, 2 * FAR + 9);
            assertThat(node.log.tombstoneHorizon()).as("X10").isZero();
        }
        assertThat(found(get(leader().at(0, ReadIsolation.UNCOMMITTED)))).isEqualTo(FAR);
        assertThat(found(get(leader().at(1_002, ReadIsolation.UNCOMMITTED)))).isEqualTo(2 * FAR);
        assertThat(found(get(leader().atNewestTime(ReadIsolation.UNCOMMITTED)))).isEqualTo(2 * FAR + 9);
    }

    @Test
    void shouldCompactAcrossGapsAndPassOnOnlyTheHorizonOfRemovedTombstones() throws Exception {
        start(COMPACTED, 0);
        Node away = replicas.node(3);
        replicas.disconnect(away);
        copy(data(5, 1, "old"), data(6, 2, "v"), data(FAR, 2, null), data(FAR + 5, 1, "new"), data(2 * FAR, 3, "v"));
        replicas.awaitReplication();

        replicas.leader().compact(5_000);
        replicas.leader().compact(7_000);
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();

        assertThat(offsets(away)).isEqualTo(offsets(replicas.leader())).containsExactly(FAR + 5, 2 * FAR);
        assertThat(away.log.tombstoneHorizon()).isEqualTo(FAR + 1);
    }

    @Test
    void shouldAppendOnlyAtTheLogEndOfTheNamedEpochOfAMirror() throws Exception {
        start(LogSettings.DEFAULT, CACHED);
        int epoch = state().leaderEpoch();
        copy(data(0, 1, "v"));

        assertThat(reason(send(epoch, data(0, 1, "v")))).isEqualTo(RejectReason.OFFSET_MISMATCH);
        assertThat(reason(send(epoch, data(1, 1, "v"), data(3, 1, "v")))).isEqualTo(RejectReason.OFFSET_MISMATCH);
        assertThat(reason(send(epoch - 1, data(1, 1, "v")))).isEqualTo(RejectReason.FENCED_LEADER_EPOCH);
        assertThat(reason(send(epoch + 1, data(1, 1, "v")))).isEqualTo(RejectReason.UNKNOWN_LEADER_EPOCH);
        replicas.elect(replicas.leader(), WriteMode.WRITABLE);
        assertThat(reason(send(epoch + 1, data(1, 1, "v")))).isEqualTo(RejectReason.POLICY_VIOLATION);
        assertThat(get(leader().trimCopy(1, epoch))).isInstanceOf(OffsetAnswer.Refused.class);
        assertThat(get(leader().trimCopy(1, epoch + 1))).isInstanceOf(OffsetAnswer.Refused.class);

        assertThat(offsets(replicas.leader())).containsExactly(0L);
    }

    @Test
    void shouldKeepStateOnlyForOpenTransactionsAndAbortThemAtPromotion() throws Exception {
        start(LogSettings.DEFAULT, CACHED);
        // The sequences have gaps, as after compaction on the source.
        copy(
                transactional(0, 7, 40),
                transactional(1, 8, 5),
                marker(2, 7, true),
                transactional(3, 8, 90),
                transactional(4, 9, 0),
                marker(5, 9, false));
        assertThat(state().lastStableOffset()).isEqualTo(1);
        assertThat(get(leader().producers()))
                .singleElement()
                .matches(one -> one.producerId() == BatchCopy.copiedProducerId(8));
        CompletableFuture<AppendResult> abort = new CompletableFuture<>();
        leader().abortOpenTransaction(BatchCopy.copiedProducerId(8), (short) 0, deadline(), abort::complete);
        assertThat(reason(abort)).isEqualTo(RejectReason.POLICY_VIOLATION);

        replicas.elect(replicas.node(2), WriteMode.WRITABLE);
        replicas.elect(replicas.node(3));

        assertThat(state().lastStableOffset())
                .as("one marker, in the first writable epoch")
                .isEqualTo(7);
        ByteBuffer last = get(leader().lastNonEmptyBatch()).orElseThrow();
        assertThat(TransactionMarker.decode(last, 0))
                .isEqualTo(new TransactionMarker(BatchCopy.copiedProducerId(8), (short) 0, false, -1));
        for (Node node : replicas.inSync()) {
            ProducerStates replayed = ProducerReplay.of(node.log, "keys-0", 0, true);
            assertThat(replayed.size()).isZero();
            assertThat(replayed.isEmpty())
                    .as("the aborted ranges need a snapshot")
                    .isFalse();
            assertThat(ProducerStates.decode(replayed.encode()).sameAs(replayed))
                    .isTrue();
        }
    }

    @Test
    void shouldTrimEverythingAndContinueAtTheSourcesStart() throws Exception {
        start(LogSettings.DEFAULT.withRetention(1, 1), 0);
        copy(data(0, 1, "v"), transactional(1, 8, 0));
        replicas.awaitReplication();
        Node away = replicas.node(3);
        replicas.disconnect(away);
        int epoch = state().leaderEpoch();
        assertThat(get(leader().maintain(Ages.at(1_000_000))))
                .as("no retention")
                .isZero();
        assertThat(get(leader().trim(1))).isInstanceOf(OffsetAnswer.Refused.class);

        assertThat(found(get(leader().trimCopy(FAR, epoch)))).isEqualTo(2);
        assertThat(get(leader().lastNonEmptyBatch())).isEmpty();
        BatchCopy gap = new BatchCopy(2, 1 << 20);
        state().openTransactions().forEach(open -> gap.abort(open.producerId(), open.producerEpoch(), 1_000));
        gap.fillTo(FAR);
        assertThat(get(send(epoch, gap.batches().toArray(ByteBuffer[]::new))))
                .isInstanceOf(AppendResult.Appended.class);
        assertThat(BatchHeader.baseOffset(get(leader().lastNonEmptyBatch()).orElseThrow(), 0))
                .isEqualTo(2);
        copy(data(FAR + 10, 1, "v"));
        assertThat(found(get(leader().trimCopy(FAR + 5, epoch)))).isEqualTo(FAR + 5);
        replicas.connect(away, Long.MAX_VALUE);
        replicas.awaitReplication();
        until(() -> away.log.logStartOffset() == FAR + 5);
        replicas.elect(away);

        assertThat(offsets(away)).containsExactly(FAR + 10);
        assertThat(state().lastStableOffset()).isEqualTo(FAR + 11);
        replicas.elect(away, WriteMode.WRITABLE);
        assertThat(get(leader().maintain(Ages.at(2 * System.currentTimeMillis()))))
                .as("retention after promotion")
                .isEqualTo(FAR + 11);
    }

    @Test
    void shouldAcknowledgeAMarkerWithoutWritingItOnlyWhileTheLogIsCommitted() throws Exception {
        start(LogSettings.DEFAULT, CACHED);
        until(() -> state().isCommitted());
        assertThat(get(coordinatorsMarker())).isInstanceOf(AppendResult.Appended.class);
        assertThat(state().logEndOffset()).isZero();

        replicas.isolate(replicas.node(3));

        assertThat(state().isCommitted())
                .as("a member of the ISR has no session")
                .isFalse();
        assertThat(reason(coordinatorsMarker())).isEqualTo(RejectReason.LEADER_NOT_AVAILABLE);
    }

    private void start(LogSettings settings, int tailCacheBytes) throws Exception {
        replicas = new ReplicaSet(3, settings, tailCacheBytes, directory);
        replicas.elect(replicas.node(1), WriteMode.MIRROR);
    }

    private Partition leader() {
        return replicas.leader().partition;
    }

    private LeaderState state() throws Exception {
        return get(leader().leaderState()).orElseThrow();
    }

    private void copy(ByteBuffer... source) throws Exception {
        BatchCopy copy = new BatchCopy(state().logEndOffset(), 1 << 20);
        List.of(source).forEach(copy::addAll);
        assertThat(get(send(state().leaderEpoch(), copy.batches().toArray(ByteBuffer[]::new))))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private CompletableFuture<AppendResult> send(int epoch, ByteBuffer... batches) {
        List<Chunk> chunks = List.of(batches).stream()
                .map(batch -> Chunk.copyOf(batch, UnpooledByteBufAllocator.DEFAULT))
                .toList();
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        leader().appendCopy(new CopyAppend(chunks, epoch, deadline(), result::complete));
        return result;
    }

    private CompletableFuture<AppendResult> coordinatorsMarker() {
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        leader().appendMarker(
                        new TransactionMarker(5, (short) 0, true, 1),
                        new CoordinatorPosition(1, 1),
                        Append.ANY_EPOCH,
                        deadline(),
                        result::complete);
        return result;
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    }

    private static RejectReason reason(CompletableFuture<AppendResult> result) throws Exception {
        return ((AppendResult.Rejected) get(result)).reason();
    }

    private static long found(OffsetAnswer answer) {
        assertThat(answer).isInstanceOf(OffsetAnswer.Found.class);
        return ((OffsetAnswer.Found) answer).offset();
    }

    /** Returns one record, whose timestamp is 1,000 more than its key. */
    private static ByteBuffer data(long offset, int key, @Nullable String value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
        builder.tryAppend(
                1_000 + key, new byte[] {(byte) key}, value == null ? null : new byte[value.length()], List.of());
        return at(offset, builder.build());
    }

    private static ByteBuffer transactional(long offset, long producerId, int sequence) {
        ByteBuffer batch = data(offset, 1, "v");
        BatchHeader.setProducer(batch, 0, producerId, (short) 0, sequence, true);
        return batch;
    }

    private static ByteBuffer marker(long offset, long producerId, boolean commit) {
        return at(offset, new TransactionMarker(producerId, (short) 0, commit, 3).encode(1_000));
    }

    private static ByteBuffer at(long offset, ByteBuffer batch) {
        BatchHeader.assign(batch, 0, offset, 900);
        return batch;
    }

    private static List<Long> offsets(Node node) throws Exception {
        List<Long> offsets = new ArrayList<>();
        for (long next = node.log.logStartOffset(); next < node.log.writtenEndOffset(); ) {
            var read = node.log.read(next, 1 << 20, Long.MAX_VALUE, UnpooledByteBufAllocator.DEFAULT);
            BatchReader records = BatchReader.of(read.nioBuffer(), 1 << 20);
            records.forEachRemaining(record -> offsets.add(record.offset()));
            next = records.nextOffset();
            read.release();
        }
        return offsets;
    }
}
