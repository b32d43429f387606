// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.peer.PeerCalls;
import io.varve.loop.Loop;
import io.varve.loop.LoopThread;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.node.partition.TestReplicas;
import io.varve.proto.internal.v1.DescribeHolesRequest;
import io.varve.proto.internal.v1.RepairReadRequest;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three replicas of four batches on real files, with the repairs of three nodes and no leader. Bit {@code 4 * replica + batch} of a combination
 * says that this payload is damaged.
 */
class DamageCombinationsTest {
    private static final UUID TOPIC = new UUID(1, 1);
    private static final List<Integer> NODES = List.of(0, 1, 2);
    private static final int BATCHES = 4;
    private static final int COMBINATIONS = 4096;
    private static final int AT_ONCE = 128;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path root;

    private final List<RepairNode> nodes = new ArrayList<>();
    private final List<HoleRepair> repairs = new ArrayList<>();
    private MetadataImage image;

    @Test
    @Tag("slow")
    void shouldLoseOnlyTheBatchesWithoutACopyInASampleOfCombinations() throws Exception {
        run(IntStream.range(0, 32).map(i -> i * 1_237 % COMBINATIONS).toArray());
    }

    @Test
    @Tag("release")
    void shouldLoseOnlyTheBatchesWithoutACopyInEveryCombination() throws Exception {
        for (int first = 0; first < COMBINATIONS; first += AT_ONCE) {
            run(IntStream.range(first, first + AT_ONCE).toArray());
        }
        assertThat(IntStream.range(0, COMBINATIONS).filter(each -> lost(each) == 0))
                .hasSize(2_401);
    }

    /** Returns a bit for each batch that is damaged on every replica. */
    private static int lost(int combination) {
        return combination & combination >> BATCHES & combination >> 2 * BATCHES;
    }

    private void run(int[] combinations) throws Exception {
        describe(combinations.length);
        nodes.clear();
        repairs.clear();
        try (Loop loop = LoopThread.factory().open("repair", () -> {})) {
            for (int node : NODES) {
                var directory = TestReplicas.directory(new RealFiles(), root.resolve(combinations[0] + "-" + node));
                nodes.add(
                        new RepairNode(directory, () -> image, id -> Optional.empty(), new Peers(node), Runnable::run));
                repairs.add(new HoleRepair(nodes.get(node), loop));
                for (int i = 0; i < combinations.length; i++) {
                    writeAndDamage(node, new LogId(TOPIC, i), combinations[i] >> BATCHES * node);
                }
            }
            for (int node : NODES) {
                nodes.get(node).directory().logs().keySet().forEach(repairs.get(node)::check);
            }
            awaitOnlyLostBatches(combinations);
            forEachBatch(combinations, false);
            abandonLostBatches(combinations);
            forEachBatch(combinations, true);
        }
        for (RepairNode node : nodes) {
            node.directory().close();
        }
    }

    private void describe(int partitions) {
        image = MetadataImage.EMPTY
                .plus(new MetadataRecord.FeatureRecord(FeatureRange.REPAIR))
                .plus(new MetadataRecord.TopicRecord(TOPIC, "t", new TreeMap<>(), Durability.FLUSHED));
        for (int i = 0; i < partitions; i++) {
            var partition = new PartitionImage(
                    i,
                    new PartitionImage.Assignment(List.of(1, 2, 3), List.of(TOPIC, TOPIC, TOPIC)),
                    new PartitionImage.InSync(List.of(), List.of(), List.of()),
                    new PartitionImage.Leadership(PartitionImage.NO_LEADER, 2),
                    1,
                    2,
                    Durability.FLUSHED,
                    -1);
            image = image.plus(new MetadataRecord.PartitionRecord(TOPIC, partition));
        }
    }

    private static ByteBuffer batch(LogId id, int offset) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        builder.tryAppend(
                1000, null, "record %d of %4d".formatted(offset, id.partition()).getBytes(UTF_8), List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, offset, 1);
        return batch;
    }

    private void writeAndDamage(int node, LogId id, int damaged) throws IOException {
        PartitionLog log =
                nodes.get(node).directory().create(id, LogSettings.DEFAULT.withDurability(Durability.WRITTEN));
        for (int offset = 0; offset < BATCHES; offset++) {
            log.stage(Chunk.copyOf(batch(id, offset), UnpooledByteBufAllocator.DEFAULT));
        }
        Path file = nodes.get(node).directory().path().resolve("logs/" + id + "/00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(file);
        for (int offset = 0; offset < BATCHES; offset++) {
            bytes[offset * bytes.length / BATCHES + BatchHeader.SIZE_BYTES + 8 + node] ^=
                    (byte) (damaged >> offset & 1);
        }
        Files.write(file, bytes);
        for (var step = log.scrub(0, 1 << 20); !step.finished(); ) {
            step = log.scrub(step.nextOffset(), 1 << 20);
        }
    }

    private void awaitOnlyLostBatches(int[] combinations) {
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < combinations.length; i++) {
            for (int offset = 0; offset < BATCHES; offset++) {
                if ((lost(combinations[i]) >> offset & 1) == 1) {
                    expected.add(i + ":" + offset + "-" + (offset + 1));
                }
            }
        }
        repairs.forEach(repair -> await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(holes(repair)).isEqualTo(expected)));
    }

    private static List<String> holes(HoleRepair repair) {
        return repair.describe(DescribeHolesRequest.getDefaultInstance()).getHolesList().stream()
                .map(hole -> hole.getPartition() + ":" + hole.getBaseOffset() + "-" + hole.getLostEndOffset())
                .toList();
    }

    private void abandonLostBatches(int[] combinations) {
        for (HoleRepair repair : repairs) {
            repair.describe(DescribeHolesRequest.getDefaultInstance())
                    .getHolesList()
                    .forEach(hole -> repair.fill(
                            new LogId(TOPIC, hole.getPartition()),
                            BatchFilter.empty(hole.getBaseOffset(), hole.getLostEndOffset(), 1, -1)));
        }
        repairs.forEach(repair -> await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(holes(repair)).as("from %d", combinations[0]).isEmpty()));
    }

    /** Checks that each replica serves each batch as it was written, and a lost one as an error or, once it is abandoned, as empty. */
    private void forEachBatch(int[] combinations, boolean isAbandoned) throws LogException {
        for (RepairNode node : nodes) {
            for (PartitionLog log : node.directory().logs().values()) {
                int combination = combinations[log.id().partition()];
                for (int offset = 0; offset < BATCHES; offset++) {
                    int at = offset;
                    if ((lost(combination) >> offset & 1) == 0) {
                        assertThat(read(log, offset))
                                .as("combination %d", combination)
                                .isEqualTo(batch(log.id(), offset));
                    } else if (isAbandoned) {
                        assertThat(read(log, offset)).isEqualTo(BatchFilter.empty(offset, offset + 1, 1, -1));
                    } else {
                        assertThatThrownBy(() -> read(log, at)).hasMessageContaining("damaged at offset " + offset);
                    }
                }
            }
        }
    }

    private static ByteBuffer read(PartitionLog log, long offset) throws LogException {
        ByteBuf read = log.read(offset, 1, BATCHES, UnpooledByteBufAllocator.DEFAULT);
        try {
            return ByteBuffer.allocate(read.readableBytes())
                    .put(read.nioBuffer())
                    .flip();
        } finally {
            read.release();
        }
    }

    private final class Peers implements PeerCalls {
        private final int index;

        Peers(int index) {
            this.index = index;
        }

        @Override
        public <R extends Message> CompletableFuture<R> call(
                int nodeId, Message request, Class<R> type, Duration timeout) {
            return new Donor(nodes.get(nodeId - 1))
                    .read((RepairReadRequest) request)
                    .thenApply(type::cast);
        }

        @Override
        public int self() {
            return index + 1;
        }
    }
}
