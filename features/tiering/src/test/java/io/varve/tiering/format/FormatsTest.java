// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import static io.varve.tiering.format.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.FooterBlock;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ManifestEpoch;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.SpanningTransaction;
import io.varve.proto.tiering.v1.StoreIdentity;
import io.varve.storage.AbortedRange;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class FormatsTest {
    private static final AbortedRange ABORTED = new AbortedRange(7, 10, 40);

    private final ObjectEntry entry;
    private final byte[] object;
    private final Formats.NewPage page;
    private final Manifest manifest;

    FormatsTest() {
        DataObjectWriter writer = new DataObjectWriter(10, 200);
        writer.add(batch(10, 1, 1000, 1005), List.of(ABORTED));
        writer.add(batch(12, 1, 1002), List.of(ABORTED));
        DataObjectWriter.Finished finished = writer.finish(3, 0xabcL, 2000);
        entry = finished.entry();
        object = ByteBufUtil.getBytes(finished.bytes());
        page = Formats.newPage(List.of(entry), 4, -1);
        manifest = Manifest.newBuilder()
                .setSequence(5)
                .setLeaderEpoch(4)
                .setLogStartOffset(11)
                .setEndOffset(13)
                .addEpochs(ManifestEpoch.newBuilder().setLeaderEpoch(3).setStartOffset(10))
                .setLastBatchCrc(writer.lastBatchCrc())
                .addSpanning(SpanningTransaction.newBuilder()
                        .setProducerId(8)
                        .setProducerEpoch(1)
                        .setFirstOffset(12)
                        .setCommitted(true))
                .addEntries(page.entry())
                .setCommittedAtMs(2001)
                .build();
    }

    /** Buckets hold these bytes, so a difference needs a new format version and a reader for this one. */
    @Test
    void shouldKeepFormatVersion1() {
        byte[] identity = Formats.encode(
                Formats.Type.STORE,
                StoreIdentity.newBuilder()
                        .setStoreId(Uuids.toBytes(new UUID(1, 2)))
                        .build());

        assertThat(hex(identity) + "\n" + hex(object) + "\n" + hex(page.bytes()) + "\n" + hex(Formats.encode(manifest)))
                .isEqualTo("""
                        0a1000000000000000010000000000000002000000120153a883df5756525654
                        000000000000000a000000410000000302fc047e0500000000000100000000000003e800000000000003edffffffffff
                          ffffffffffffffffff000000020e000000010200000e000a0201020000000000000000000c000000390000000302873f
                          3c3c00000000000000000000000003ea00000000000003eaffffffffffffffffffffffffffff000000010e0000000102
                          00000a29080d10920118ed072503b59b8e2a0c080c104d18ed072513ba87022a0c080d104518ea07257f935c69120608
                          07100a1828000000330146e6b97ea656525654
                        0a1a080a100319bc0a000000000000200d28920130ed07384148d00f0000001c01509ac6777256525654
                        08051004180b200d2a040803100a353c3c3f873a0808081001180c2001421c080a100419ffffffffffffffff200d2892
                          0130ed07382a400148d00f48d10f0000003e014dd7bb0a3556525654""");
        assertThat(Formats.manifest("m", Formats.encode(manifest))).isEqualTo(manifest);
        assertThat(Formats.page("p", page.entry(), ByteBuffer.wrap(page.bytes())))
                .containsExactly(entry);
        assertThat(Formats.batches("o", entry, ByteBuffer.wrap(object)))
                .isEqualTo(Unpooled.wrappedBuffer(batch(10, 1, 1000, 1005), batch(12, 1, 1002))
                        .nioBuffer());
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes).replaceAll("(.{96})(?=.)", "$1\n  ");
    }

    @Test
    void shouldKeepTheKeys() {
        RemotePrefix prefix = new RemotePrefix(new UUID(1, 2), 3);
        String topic = Keys.topic(prefix);
        String key = Keys.object(Keys.partition(topic, 7), entry);

        assertThat(key).isEqualTo("AAAAAAAAAAEAAAAAAAAAAg.3/7/00000000000000000010-3-0000000000000abc");
        assertThat(Keys.manifest(Keys.partition(topic, 7))).isEqualTo(topic + "7/manifest");
        assertThat(Keys.parseTopic(key)).isEqualTo(prefix);
        assertThat(Keys.parseObject(Keys.object("", page.entry())))
                .isEqualTo(ObjectEntry.newBuilder()
                        .setBaseOffset(10)
                        .setLeaderEpoch(4)
                        .setRandom(-1)
                        .build());
        assertThat(List.of(
                        "store", "notes/", topic + "7/manifest", key + ".bak", "9".repeat(20) + "-1-" + "0".repeat(16)))
                .allMatch(other -> Keys.parseObject(other) == null);
        assertThat(List.of("store", "notes/", "notes.1/")).allMatch(other -> Keys.parseTopic(other) == null);
    }

    @Test
    void shouldDetectEveryChangedByteAndEveryTruncation() {
        assertDetectsDamage(Formats.encode(manifest), bytes -> Formats.manifest("key", bytes));
        assertDetectsDamage(page.bytes(), bytes -> Formats.page("key", page.entry(), ByteBuffer.wrap(bytes)));
        assertDetectsDamage(object, bytes -> Formats.batches("key", entry, ByteBuffer.wrap(bytes)));
    }

    private static void assertDetectsDamage(byte[] bytes, Consumer<byte[]> decoder) {
        for (int at = 0; at < bytes.length; at++) {
            byte[] changed = bytes.clone();
            changed[at] ^= 0x10;
            for (byte[] damaged : List.of(changed, Arrays.copyOf(bytes, at))) {
                assertThatThrownBy(() -> decoder.accept(damaged))
                        .isInstanceOf(StoreException.class)
                        .hasMessageStartingWith("the object key in the remote store is corrupt: ");
            }
        }
    }

    @Test
    void shouldRefuseALaterVersionAndAnotherType() {
        ByteBuffer later = ByteBuffer.wrap(Formats.encode(manifest));
        int crcAt = later.limit() - 8;
        CRC32C crc = new CRC32C();
        crc.update(later.put(crcAt - 2, (byte) 2).array(), 0, crcAt);
        later.putInt(crcAt, (int) crc.getValue());

        assertThatThrownBy(() -> Formats.manifest("m", later.array()))
                .hasMessage("the object m in the remote store has format version 2, but this release reads only version"
                        + " 1; upgrade this node");
        assertThatThrownBy(() -> Formats.manifest("m", page.bytes())).hasMessageContaining("not of the type MANIFEST");
    }

    @Test
    void shouldRefuseGapsAndImpossibleSizesDespiteAValidCrc() {
        List<Manifest.Builder> wrong = List.of(
                manifest.toBuilder().setEndOffset(14),
                manifest.toBuilder().setLogStartOffset(9),
                manifest.toBuilder().clearEntries(),
                manifest.toBuilder()
                        .setEndOffset(20)
                        .addEntries(entry.toBuilder().setBaseOffset(14).setEndOffset(20)),
                manifest.toBuilder().setEntries(0, entry.toBuilder().setIndexBytes(Integer.MAX_VALUE)));
        for (Manifest.Builder each : wrong) {
            assertThatThrownBy(() -> Formats.manifest("m", Formats.encode(each.build())))
                    .isInstanceOf(StoreException.class);
        }
        ObjectEntry other = entry.toBuilder().setEndOffset(14).build();
        assertThatThrownBy(() -> Formats.batches("o", other, ByteBuffer.wrap(object)))
                .hasMessageContaining("does not hold the offsets 10 to 13");
        assertThatThrownBy(() -> Formats.page("p", other, ByteBuffer.wrap(page.bytes())))
                .hasMessageContaining("does not hold the offsets 10 to 13");
    }

    @Test
    void shouldGiveALargeBatchABlockOfItsOwnAndReleaseWhatItWasGiven() {
        ByteBuf batches = Unpooled.wrappedBuffer(batch(0, 1, 5), batch(1, 1, 4), batch(2, 500, 9), batch(3, 1, 2));
        DataObjectWriter writer = new DataObjectWriter(0, 200);
        writer.add(batches, List.of());
        DataObjectWriter.Finished finished = writer.finish(1, 1, 1);
        ObjectEntry written = finished.entry();
        ByteBuffer footer = finished.bytes().nioBuffer((int) written.getSizeBytes(), written.getIndexBytes());

        List<FooterBlock> blocks = Formats.footer("o", written, footer).getBlocksList();
        assertThat(blocks).extracting(FooterBlock::getEndOffset).containsExactly(2L, 3L, 4L);
        assertThat(blocks).extracting(FooterBlock::getMaxTimestampMs).containsExactly(5L, 9L, 2L);
        finished.bytes().release();
        assertThat(batches.refCnt()).isZero();
    }
}
