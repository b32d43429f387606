// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.Parser;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.record.BatchReader;
import io.varve.replication.RemoteLog.Block;
import io.varve.storage.AbortedRange;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.MemoryStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A node of release 72f723fc wrote this directory store in format 1. Partition 0 of the topic {@code orders} got three transactions.
 * Partition 1 got 513 records, each in its own object, and was then trimmed. The topic {@code gone} was deleted.
 * To stay small, the archive has only each topic's last checkpoint, and only one of the data objects that the page lists.
 */
class ReleasedStoreTest {
    private static final String ORDERS = topic("oEmn_A4KQQCjaRG1sK7zQg.0");
    private static final String GONE = topic("Zqdp3AN3SqS5RKhYJP3cUw.0");

    private final MemoryStore store = new MemoryStore();
    private final RemoteReader reader = new RemoteReader(store, 8 << 20, 0, Runnable::run);

    @BeforeEach
    void unpack() throws IOException {
        try (var zip = new ZipInputStream(Files.newInputStream(Path.of("src/test/resources/store-72f723fc.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                store.objects().put(entry.getName(), zip.readAllBytes());
            }
        }
    }

    @AfterEach
    void assertNothingIsHeld() {
        reader.close();
        assertThat(store.unreleasedBytes()).isZero();
    }

    @Test
    void shouldReadTheRecordsAndTheAbortedTransaction() {
        assertThat(blockAt(0, 0)).containsExactly("0=a", "1=b", "3=aborted");
        assertThat(blockAt(0, 5)).containsExactly("5=c");

        Block block = reader.read(Keys.partition(ORDERS, 0), 3, false).join();
        assertThat(block.aborted())
                .extracting(AbortedRange::firstOffset, AbortedRange::markerOffset)
                .containsExactly(tuple(3L, 4L));
        block.release();
    }

    @Test
    void shouldReadRecordsBeforeWithinAndAfterAPage() {
        String key = Keys.manifest(Keys.partition(ORDERS, 1));
        Manifest manifest = Formats.manifest(key, store.objects().get(key));

        assertThat(manifest.getLogStartOffset()).isEqualTo(255);
        assertThat(manifest.getEndOffset()).isEqualTo(513);
        assertThat(manifest.getEntriesList()).map(ObjectEntry::getPageEntries).containsExactly(0, 256, 0);
        assertThat(blockAt(1, 255)).containsExactly("255=255");
        assertThat(blockAt(1, 300)).containsExactly("300=300");
        assertThat(blockAt(1, 512)).containsExactly("512=512");
    }

    @Test
    void shouldReadTheCheckpoints() {
        Checkpoint orders = checkpoint(Keys.checkpoint(ORDERS, 55, 1_798_741_824_779L));

        assertThat(orders.getTopic()).isEqualTo("orders");
        assertThat(orders.getConfigsMap()).containsEntry("retention.ms", "-1");
        assertThat(orders.getHighWatermarksList()).containsExactly(7L, 513L);
        assertThat(orders.getGroupsList())
                .containsExactly(CheckpointedGroup.newBuilder()
                        .setName("billing")
                        .addOffsets(CheckpointedOffset.newBuilder().setOffset(2))
                        .build());
        assertThat(checkpoint(Keys.checkpoint(GONE, 39, 1_798_741_812_863L)))
                .returns("gone", Checkpoint::getTopic)
                .returns(true, Checkpoint::getRemoved);
    }

    @Test
    void shouldReadTheStoreId() {
        StoreIdentity identity = decode(Formats.Type.STORE, StoreIdentity.parser(), Keys.STORE);

        assertThat(Uuids.fromBytes(identity.getStoreId())).hasToString("db0f8448-146d-4b0d-95a2-2d26b61e8e78");
    }

    private static String topic(String prefix) {
        return Keys.topic(RemotePrefix.parse(prefix).orElseThrow());
    }

    private List<String> blockAt(int partition, long offset) {
        Block block =
                reader.read(Keys.partition(ORDERS, partition), offset, false).join();
        List<String> records = new ArrayList<>();
        BatchReader.of(block.batches(), 1 << 20)
                .forEachRemaining(record -> records.add(record.offset() + "=" + UTF_8.decode(record.value())));
        block.release();
        return records;
    }

    private Checkpoint checkpoint(String key) {
        return decode(Formats.Type.CHECKPOINT, Checkpoint.parser(), key);
    }

    private <T> T decode(Formats.Type type, Parser<T> parser, String key) {
        return Formats.decode(type, parser, key, ByteBuffer.wrap(store.objects().get(key)));
    }
}
