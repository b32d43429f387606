// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.varve.proto.tiering.v1.Footer;
import io.varve.proto.tiering.v1.FooterBlock;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.tiering.v1.Page;
import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.tiering.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Encodes and verifies the structures in a store. Each is a protobuf message followed by a trailer of 14 bytes: the message's size (4), the format
 * version (1), the {@link Type} (1), the CRC32C of everything before it (4), and the magic {@code VRVT}. Every decoder throws a
 * {@link StoreException} of the kind {@code CORRUPT} that names the key, and leaves its buffer's position unchanged.
 */
public final class Formats {
    public static final int VERSION = 1;

    /** Bounds a block, a footer or a page, so that a wrong entry cannot cause a huge allocation. It exceeds the largest batch. */
    private static final int READ_BYTES_MAX = 128 << 20;

    private static final int MAGIC = 0x56525654;
    private static final int TRAILER_BYTES = 14;

    /** What a structure is. */
    public enum Type {
        STORE('S'),
        MANIFEST('M'),
        PAGE('P'),
        FOOTER('F'),
        CHECKPOINT('C'),
        CLUSTER_INDEX('I'),
        CLUSTER_POINT('R'),
        STATE('T');

        private final byte code;

        Type(char code) {
            this.code = (byte) code;
        }
    }

    /** A page to upload under {@link Keys#object}, and the entry that replaces its entries in the manifest. */
    @SuppressWarnings("ArrayRecordComponent")
    public record NewPage(ObjectEntry entry, byte[] bytes) {}

    private Formats() {}

    public static byte[] encode(Type type, MessageLite message) {
        byte[] content = message.toByteArray();
        ByteBuffer bytes = ByteBuffer.allocate(content.length + TRAILER_BYTES);
        bytes.put(content).putInt(content.length).put((byte) VERSION).put(type.code);
        return bytes.putInt(crc(bytes.slice(0, bytes.position()))).putInt(MAGIC).array();
    }

    public static <T> T decode(Type type, Parser<T> parser, String key, ByteBuffer stored) {
        ByteBuffer bytes = stored.slice();
        int size = bytes.limit() - TRAILER_BYTES;
        if (size < 0 || bytes.getInt(size + 10) != MAGIC || bytes.getInt(size) != size) {
            throw StoreException.corrupt(key, "it is truncated, or Varve did not write it");
        }
        if (bytes.getInt(size + 6) != crc(bytes.slice(0, size + 6))) {
            throw StoreException.corrupt(key, "its CRC does not match");
        }
        int version = Byte.toUnsignedInt(bytes.get(size + 4));
        if (version != VERSION) {
            throw new StoreException(
                    StoreException.Kind.CORRUPT,
                    "the object " + key + " in the remote store has format version " + version
                            + ", but this release reads only version " + VERSION + "; upgrade this node");
        }
        if (bytes.get(size + 5) != type.code) {
            throw StoreException.corrupt(key, "it is not of the type " + type);
        }
        try {
            return parser.parseFrom(bytes.slice(0, size));
        } catch (InvalidProtocolBufferException e) {
            throw StoreException.corrupt(key, "its content cannot be parsed");
        }
    }

    public static byte[] encode(Manifest manifest) {
        return encode(Type.MANIFEST, manifest);
    }

    /** Also checks that the entries cover every offset from the log start offset to the remote end (I53). */
    public static Manifest manifest(String key, byte[] bytes) {
        Manifest manifest = decode(Type.MANIFEST, Manifest.parser(), key, ByteBuffer.wrap(bytes));
        List<ObjectEntry> entries = manifest.getEntriesList();
        long start = manifest.getLogStartOffset();
        long first = entries.isEmpty() ? start : Math.min(start, entries.get(0).getBaseOffset());
        long end = endOfDense(key, entries, first);
        if (start < 0 || Math.max(start, end) != manifest.getEndOffset()) {
            throw StoreException.corrupt(
                    key, "its entries end at offset " + end + " instead of " + manifest.getEndOffset());
        }
        return manifest;
    }

    /** Makes a page of consecutive data objects. */
    public static NewPage newPage(List<ObjectEntry> entries, int leaderEpoch, long random) {
        byte[] bytes =
                encode(Type.PAGE, Page.newBuilder().addAllEntries(entries).build());
        ObjectEntry.Builder page = ObjectEntry.newBuilder()
                .setBaseOffset(entries.get(0).getBaseOffset())
                .setLeaderEpoch(leaderEpoch)
                .setRandom(random)
                .setMaxTimestampMs(BatchTimes.NO_TIMESTAMP)
                .setIndexBytes(bytes.length)
                .setPageEntries(entries.size());
        for (ObjectEntry entry : entries) {
            page.setEndOffset(entry.getEndOffset())
                    .setSizeBytes(page.getSizeBytes() + entry.getSizeBytes())
                    .setMaxTimestampMs(Math.max(page.getMaxTimestampMs(), entry.getMaxTimestampMs()))
                    .setArrivedByMs(Math.max(page.getArrivedByMs(), entry.getArrivedByMs()))
                    .setUploadedAtMs(Math.max(page.getUploadedAtMs(), entry.getUploadedAtMs()));
        }
        return new NewPage(page.build(), bytes);
    }

    /** Returns the data objects of the page to which {@code entry} refers. */
    public static List<ObjectEntry> page(String key, ObjectEntry entry, ByteBuffer bytes) {
        List<ObjectEntry> entries = decode(Type.PAGE, Page.parser(), key, bytes).getEntriesList();
        if (endOfDense(key, entries, entry.getBaseOffset()) != entry.getEndOffset()
                || entries.stream().anyMatch(each -> each.getPageEntries() != 0)) {
            throw notAsListed(key, entry);
        }
        return entries;
    }

    /** @param bytes the {@code index_bytes} of the data object that follow its {@code size_bytes} */
    public static Footer footer(String key, ObjectEntry entry, ByteBuffer bytes) {
        Footer footer = decode(Type.FOOTER, Footer.parser(), key, bytes);
        if (!covers(footer.getBlocksList(), entry.getBaseOffset(), entry.getEndOffset(), entry.getSizeBytes())) {
            throw notAsListed(key, entry);
        }
        return footer;
    }

    private static boolean covers(List<FooterBlock> blocks, long baseOffset, long endOffset, long sizeBytes) {
        long end = baseOffset;
        long size = 0;
        for (FooterBlock block : blocks) {
            if (block.getEndOffset() <= end
                    || block.getSizeBytes() < BatchHeader.SIZE_BYTES
                    || block.getSizeBytes() > READ_BYTES_MAX
                    || (block.getPartsCount() > 0
                            && !covers(block.getPartsList(), end, block.getEndOffset(), block.getSizeBytes()))) {
                return false;
            }
            end = block.getEndOffset();
            size += block.getSizeBytes();
        }
        return end == endOffset && size == sizeBytes;
    }

    /** Verifies a whole data object, and returns its batches without copying them. */
    public static ByteBuffer batches(String key, ObjectEntry entry, ByteBuffer object) {
        ByteBuffer bytes = object.slice();
        long size = entry.getSizeBytes() + entry.getIndexBytes();
        if (bytes.limit() != size) {
            throw StoreException.corrupt(key, "it has " + bytes.limit() + " bytes instead of " + size);
        }
        int at = 0;
        ByteBuffer footer = bytes.slice((int) entry.getSizeBytes(), entry.getIndexBytes());
        for (FooterBlock block : footer(key, entry, footer).getBlocksList()) {
            verify(key, block, bytes.slice(at, block.getSizeBytes()));
            at += block.getSizeBytes();
        }
        return bytes.slice(0, at);
    }

    /** Checks the bytes of a block against its footer. */
    public static void verify(String key, FooterBlock block, ByteBuffer bytes) {
        if (crc(bytes) != block.getCrc()) {
            throw StoreException.corrupt(
                    key, "the CRC of the block that ends at offset " + block.getEndOffset() + " does not match");
        }
    }

    private static long endOfDense(String key, List<ObjectEntry> entries, long baseOffset) {
        long end = baseOffset;
        for (ObjectEntry entry : entries) {
            if (entry.getBaseOffset() != end || entry.getEndOffset() <= end) {
                throw StoreException.corrupt(key, "its entries do not continue at offset " + end);
            }
            if (entry.getSizeBytes() <= 0
                    || entry.getIndexBytes() < TRAILER_BYTES
                    || entry.getIndexBytes() > READ_BYTES_MAX) {
                throw StoreException.corrupt(key, "its entry for offset " + end + " has an impossible size");
            }
            end = entry.getEndOffset();
        }
        return end;
    }

    private static StoreException notAsListed(String key, ObjectEntry entry) {
        return StoreException.corrupt(
                key,
                "it does not hold the offsets " + entry.getBaseOffset() + " to " + (entry.getEndOffset() - 1)
                        + " that the manifest lists");
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }
}
