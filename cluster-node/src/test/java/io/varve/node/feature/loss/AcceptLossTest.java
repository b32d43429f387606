// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.loss;

import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_ABORT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_COMMIT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_CONTINUE;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.admin.LossAcceptance;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.proto.internal.v1.DescribeHolesResponse;
import io.varve.proto.internal.v1.InspectRangeRequest;
import io.varve.proto.v1.AcceptLossRequest;
import io.varve.proto.v1.AcceptLossResponse;
import io.varve.proto.v1.LostRange;
import io.varve.proto.v1.LostTransaction;
import io.varve.proto.v1.LostTransactionOutcome;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.replication.ProducerReplay;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogRepair;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

/** H13, on the logs of three replicas without a leader. Every batch has one offset. */
class AcceptLossTest implements PeerCalls {
    private static final Path ROOT = Path.of("/data");
    private static final LogId ID = new LogId(TestImage.topicId("t"), 0);
    private static final Path SEGMENT = ROOT.resolve("logs/" + ID + "/" + "0".repeat(20) + ".log");
    private static final int EPOCH = 3;

    private record Replica(SimFs files, DataDirectory directory, PartitionLog log) {}

    private final TestImage image = new TestImage()
            .nodes(1, 2, 3)
            .topic("t")
            .partition("t", 1, List.of(1, 2, 3), List.of(1, 2, 3))
            .plus(new FeatureRecord(FeatureRange.BASELINE));
    private final Map<Integer, Replica> replicas = new TreeMap<>();
    private final Set<Integer> down = new HashSet<>();
    private final Set<Integer> failedDonors = new HashSet<>();
    private final List<Integer> positions = new ArrayList<>(List.of(0));

    @AfterEach
    void close() throws LogException {
        for (Replica replica : replicas.values()) {
            replica.directory().close();
        }
    }

    @Test
    void shouldAbandonOnlyOffsetsThatNoReachableReplicaCanRead() throws LogException {
        write(plain(), plain(), plain(), plain(), plain());
        damage(1, 1, 2, 3);
        damage(2, 1, 2);
        assertThat(preview().hasRange()).isFalse();
        assertThatThrownBy(() -> run(request().setRange(range(1, 2)))).hasMessageContaining("not the first range");

        damage(3, 2, 3);
        assertThat(preview().getRange()).isEqualTo(range(2, 3));
        down.add(3);
        AcceptLossResponse preview = preview();

        assertThat(preview.getRange()).isEqualTo(range(1, 3));
        assertThat(preview.getUnreachableNodesList()).containsExactly(3);
        assertThat(image.get().topic("t").orElseThrow().abandoned()).isEmpty();
    }

    @Test
    void shouldWarnOfAReplicaThatAnswersButCouldNotSearchAllItsCopies() throws LogException {
        write(plain(), plain(), plain());
        damageEverywhere(1);
        failedDonors.add(1); // As a leader does while the remote store is down.

        assertThat(preview().getUnreachableNodesList()).containsExactly(1);
    }

    @Test
    void shouldMakeTheLeastDamagedReplicaWholeIfAllRefuseEachOthersCompactedCopies() throws LogException { // H11
        write(plain(), plain(), plain(), plain(), plain(), plain(), plain(), plain());
        compactTopic();
        damage(1, 0, 1);
        damage(2, 3);
        assertThat(preview().hasRange()).as("node 3 is whole").isFalse();

        damage(3, 5, 6);
        AcceptLossResponse preview = preview();
        assertThat(preview.getRange()).isEqualTo(range(3, 4));
        assertThat(preview.getUnusableCopyNodesList()).containsExactly(1, 3);
        assertThat(preview.getPendingHoles()).isZero();
        accept(Map.of());

        assertThat(log(2).holes()).isEmpty();
        assertThat(preview().hasRange()).as("the others are rebuilt").isFalse();
    }

    @Test
    void shouldKeepARangeWhoseIntactCopyMayStillBeUsed() throws LogException {
        write(plain(), plain(), plain(), plain(), plain(), plain());
        damage(1, 0);
        damage(2, 2);
        damage(3, 4);
        assertThat(preview().hasRange()).as("the topic is not compacted").isFalse();

        compactTopic();
        failedDonors.add(3);
        assertThat(preview().hasRange()).as("node 3 has not been asked").isFalse();
    }

    @Test
    void shouldGiveAReplicaThatReturnsIntactTheSameBatches() throws LogException {
        write(data(7, 0, 0), marker(7, 1, true), plain());
        damage(1, 1);
        damage(2, 1);
        down.add(3);

        accept(Map.of(7L, LOST_TRANSACTION_OUTCOME_ABORT));

        for (Replica replica : replicas.values()) {
            assertThat(replica.log().holes()).isEmpty();
            assertThat(checksums(replica.log())).isEqualTo(checksums(log(1)));
        }
        assertThat(aborted()).containsExactly(new AbortedRange(7, 0, 1));
    }

    @Test
    void shouldRequireAnOutcomeForATransactionWhoseMarkerMayBeLost() throws LogException {
        write(data(7, 0, 0), marker(7, 1, true), data(7, 1, 0), marker(7, 2, false));
        damageEverywhere(1);

        assertThatThrownBy(() -> accept(Map.of())).hasMessageContaining("producer 7");
        assertThatThrownBy(() -> accept(Map.of(7L, LOST_TRANSACTION_OUTCOME_CONTINUE)))
                .hasMessageContaining("open forever");
        accept(Map.of(7L, LOST_TRANSACTION_OUTCOME_COMMIT));

        assertThat(states().openTransactions()).isEmpty();
        assertThat(aborted()).containsExactly(new AbortedRange(7, 2, 3));
    }

    @Test
    void shouldNotSplitATransactionWhoseMarkerSurvives() throws LogException {
        write(data(7, 0, 0), data(7, 0, 1), data(7, 0, 2), marker(7, 1, false));
        damageEverywhere(1);

        assertThatThrownBy(() -> accept(Map.of(7L, LOST_TRANSACTION_OUTCOME_COMMIT)))
                .hasMessageContaining("another outcome");
        accept(Map.of());

        assertThat(aborted()).containsExactly(new AbortedRange(7, 0, 3));
    }

    @Test
    void shouldAskAboutTransactionsThatShareAnEpoch() throws LogException { // T8
        write(data(7, 0, 0), marker(7, 0, false), data(7, 0, 1), marker(7, 0, true));
        damageEverywhere(1);

        LostTransaction shown = preview().getTransactions(0);
        assertThat(shown.getKnownOutcome()).isEqualTo(LOST_TRANSACTION_OUTCOME_UNSPECIFIED);
        assertThat(shown.getNextMarker()).isEqualTo(LOST_TRANSACTION_OUTCOME_COMMIT);
        accept(Map.of(7L, LOST_TRANSACTION_OUTCOME_ABORT));

        assertThat(aborted()).containsExactly(new AbortedRange(7, 0, 1));
    }

    @Test
    void shouldTakeTheTrueOutcomesFromALaterSnapshot() throws LogException {
        write(data(7, 0, 0), data(8, 0, 0), data(9, 0, 0), marker(7, 1, false), marker(8, 1, true), plain());
        log(2).writeProducerSnapshot(6, states().encode());
        for (int node : replicas.keySet()) {
            damage(node, 3, 4);
        }

        assertThat(preview().getTransactionsList())
                .extracting(LostTransaction::getKnownOutcome)
                .containsExactly(
                        LOST_TRANSACTION_OUTCOME_ABORT,
                        LOST_TRANSACTION_OUTCOME_COMMIT,
                        LOST_TRANSACTION_OUTCOME_CONTINUE);
        accept(Map.of());

        assertThat(states().openTransactions()).singleElement().matches(open -> open.producerId() == 9);
        assertThat(aborted()).containsExactly(new AbortedRange(7, 0, 3));
    }

    @Test
    void shouldCoverARangeThatIsTooLongForOneBatch() {
        ByteBuffer fillers =
                AbandonedRanges.fillers(new AbandonedRange(ID.topicId(), 0, 5, 1L << 32, EPOCH, List.of()));

        long next = 5;
        for (int at = 0; at < fillers.limit(); at += BatchHeader.sizeInBytes(fillers, at)) {
            assertThat(BatchHeader.baseOffset(fillers, at)).isEqualTo(next);
            next = BatchHeader.nextOffset(fillers, at);
        }
        assertThat(next).isEqualTo(1L << 32);
    }

    @Override
    public int self() {
        return 1;
    }

    /** Every replica claims that all its holes lack a copy, as it would after an attempt while the others were down. */
    @Override
    public <R extends Message> CompletableFuture<R> call(int node, Message request, Class<R> type, Duration timeout) {
        if (down.contains(node)) {
            return CompletableFuture.failedFuture(new Unreachable("it is down", null));
        }
        if (request instanceof InspectRangeRequest inspect) {
            try {
                return CompletableFuture.completedFuture(type.cast(RangeInspection.of(log(node), inspect.getRange())));
            } catch (LogException e) {
                throw new AssertionError(e);
            }
        }
        var holes = DescribeHolesResponse.newBuilder();
        log(node)
                .holes()
                .forEach(hole -> holes.addHolesBuilder()
                        .setBaseOffset(hole.baseOffset())
                        .setEndOffset(hole.endOffset())
                        .setLostEndOffset(hole.endOffset())
                        .addAllUnreachableNodes(failedDonors)
                        .setLeaderEpoch(EPOCH));
        return CompletableFuture.completedFuture(type.cast(holes.build()));
    }

    private void compactTopic() {
        image.plus(new TopicRecord(
                ID.topicId(), "t", TreePMap.singleton("cleanup.policy", "compact"), Durability.FLUSHED));
    }

    private AcceptLossResponse preview() {
        return run(request());
    }

    private void accept(Map<Long, LostTransactionOutcome> decisions) {
        var request = request().setRange(preview().getRange());
        decisions.forEach(
                (id, outcome) -> request.addDecisionsBuilder().setProducerId(id).setOutcome(outcome));
        run(request);
        for (Replica replica : replicas.values()) {
            new AbandonedRanges((id, fillers) -> fill(replica.log(), fillers))
                    .apply(image.get(), List.of(replica.log()));
        }
    }

    private static void fill(PartitionLog log, ByteBuffer fillers) {
        try {
            for (int step = 0; log.repair().fill(fillers).join() != LogRepair.Outcome.DONE; step++) {
                assertThat(step).isLessThan(10);
            }
        } catch (LogException e) {
            throw new AssertionError(e);
        }
    }

    private AcceptLossResponse run(AcceptLossRequest.Builder request) {
        return new LossAcceptance(image.get(), this, request.build())
                .run(command -> {
                    assertThat(image.apply(MetadataCommand.unfenced(command)).result())
                            .isEqualTo(new CommandResult.Done());
                    return CompletableFuture.completedFuture(null);
                })
                .join();
    }

    private static AcceptLossRequest.Builder request() {
        return AcceptLossRequest.newBuilder().setTopic("t");
    }

    private static LostRange range(long baseOffset, long endOffset) {
        return LostRange.newBuilder()
                .setBaseOffset(baseOffset)
                .setEndOffset(endOffset)
                .setLeaderEpoch(EPOCH)
                .build();
    }

    private PartitionLog log(int node) {
        return replicas.get(node).log();
    }

    private ProducerStates states() throws LogException {
        return ProducerReplay.of(log(1), "t-0", 0, true);
    }

    private List<AbortedRange> aborted() throws LogException {
        return states().transactions().aborted().view().inMemory(0, Long.MAX_VALUE);
    }

    private static List<Integer> checksums(PartitionLog log) throws LogException {
        List<Integer> all = new ArrayList<>();
        log.replayBatches(0, (headers, at) -> all.add(BatchHeader.crc(headers, at)));
        return all;
    }

    private void write(ByteBuffer... batches) throws LogException {
        for (int offset = 0; offset < batches.length; offset++) {
            BatchHeader.assign(batches[offset], 0, offset, EPOCH);
            positions.add(positions.get(offset) + batches[offset].limit());
        }
        for (int node = 1; node <= 3; node++) {
            SimFs files = new SimFs(node);
            DataDirectory.format(
                    files,
                    ROOT,
                    new DirectoryIdentity(new UUID(2, 2), node, new UUID(3, node), DirectoryIdentity.FORMAT_VERSION));
            DataDirectory directory = DataDirectory.open(files, ROOT, DirectorySettings.of(Runnable::run));
            PartitionLog log = directory.create(ID, LogSettings.DEFAULT);
            for (ByteBuffer batch : batches) {
                log.stage(Chunk.copyOf(batch.duplicate(), UnpooledByteBufAllocator.DEFAULT));
            }
            log.roll().join();
            replicas.put(node, new Replica(files, directory, log));
        }
    }

    private void damageEverywhere(int offset) throws LogException {
        for (int node : replicas.keySet()) {
            damage(node, offset);
        }
    }

    private void damage(int node, int... offsets) throws LogException {
        for (int offset : offsets) {
            replicas.get(node).files().flipBit(SEGMENT, 8L * (positions.get(offset + 1) - 1));
        }
        PartitionLog.Scrubbed step = log(node).scrub(0, 1 << 20);
        while (!step.finished()) {
            step = log(node).scrub(step.nextOffset(), 1 << 20);
        }
    }

    private static ByteBuffer plain() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024, 128);
        builder.tryAppend(1000, null, new byte[20], List.of());
        return builder.build();
    }

    private static ByteBuffer data(long producerId, int epoch, int sequence) {
        ByteBuffer batch = plain().putShort(BatchHeader.ATTRIBUTES_AT, (short) BatchHeader.TRANSACTIONAL_BIT);
        BatchHeader.setProducer(batch, 0, producerId, (short) epoch, sequence);
        return batch;
    }

    private static ByteBuffer marker(long producerId, int epoch, boolean commit) {
        return new TransactionMarker(producerId, (short) epoch, commit, 1).encode(1000);
    }
}
