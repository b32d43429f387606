// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.IndexFile;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.compaction.CompactionFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Finds the intact batches of a segment file, for tools. After a damaged batch it continues where the batch's CRC or length, or else the index,
 * says that the next one begins. It never searches for a header, because a payload can contain a valid batch. <i>Confined to one thread.</i>
 */
public final class SegmentSalvage {
    private static final long UNKNOWN = -1;
    private static final int SEARCH_BYTES_MAX = 64 << 20;
    private static final int BLOCK_BYTES = 64 << 10;

    private final StoreFile file;
    private final Listener listener;
    private final TreeMap<Long, Long> offsetsByPosition = new TreeMap<>();
    private long position;
    private long expectedOffset = UNKNOWN;

    /** Receives a segment's contents in file order. */
    public interface Listener {
        /**
         * @param batch a whole batch with a valid CRC
         * @param isCorrected whether the length field in the file is wrong
         */
        void intact(long position, ByteBuffer batch, boolean isCorrected) throws IOException;

        /**
         * @param offset the base offset that the batch should have, or -1 if it is unknown
         * @param crc the CRC in its header, which may itself be damaged
         */
        void damaged(long offset, int crc);
    }

    private SegmentSalvage(StoreFile file, Listener listener) {
        this.file = file;
        this.listener = listener;
    }

    public static void read(FileStore files, Path segment, Listener listener) throws IOException {
        try (StoreFile file = files.open(segment, FileStore.Mode.READ)) {
            SegmentSalvage salvage = new SegmentSalvage(file, listener);
            long base = baseOffset(segment).orElse(UNKNOWN);
            if (base != UNKNOWN) {
                salvage.loadIndex(new IndexFile(files, segment.resolveSibling(""), SegmentNames.INDEX, base));
                salvage.expectedOffset = base;
            }
            for (long size = file.size(); salvage.position < size; ) {
                salvage.next(size);
            }
        }
    }

    /** Returns the offset below which compaction may have removed tombstones and markers from the log in this directory. */
    public static long tombstoneHorizon(FileStore files, Path log) throws IOException {
        return CompactionFile.read(files, log).tombstoneHorizon();
    }

    /** Returns the base offset in the name of a segment file, or empty for any other name. */
    public static OptionalLong baseOffset(Path segment) {
        return SegmentNames.offset(String.valueOf(segment.getFileName()), SegmentNames.LOG);
    }

    private void loadIndex(IndexFile index) {
        try {
            ByteBuffer entries = index.readAll();
            for (int at = 0; at < entries.limit(); at += IndexFile.ENTRY_BYTES) {
                if (index.isEntry(entries, at)) {
                    offsetsByPosition.put((long) entries.getInt(at + IndexFile.VALUE_AT), entries.getLong(at));
                }
            }
        } catch (IOException unreadable) {
            offsetsByPosition.clear(); // The index is only a hint.
        }
    }

    private void next(long fileBytes) throws IOException {
        ByteBuffer header = bytes(position, BatchHeader.SIZE_BYTES);
        boolean hasHeader = header.limit() == BatchHeader.SIZE_BYTES;
        long size = hasHeader ? (long) header.getInt(BatchHeader.LENGTH_AT) + BatchHeader.PREFIX_BYTES : 0;
        Map.Entry<Long, Long> indexed = offsetsByPosition.higherEntry(position);
        long room = Math.min(fileBytes, indexed == null ? fileBytes : indexed.getKey()) - position;
        boolean isUnwritten = header.hasRemaining() && header.equals(ByteBuffer.allocate(header.limit()));
        // A stale index must not hide a valid batch, but a damaged length must not exhaust the heap.
        ByteBuffer batch =
                size <= Math.max(room, Math.min(fileBytes - position, SEARCH_BYTES_MAX)) ? batch(size) : null;
        if (batch == null && hasHeader && !isUnwritten) {
            batch = batch(sizeByCrc(BatchHeader.crc(header, 0), Math.min(room, SEARCH_BYTES_MAX)));
        }
        if (batch != null) {
            take(batch, batch.limit() != size);
            return;
        }
        if (!isUnwritten || position + room < fileBytes) {
            listener.damaged(expectedOffset, hasHeader ? BatchHeader.crc(header, 0) : 0);
        }
        position += size >= BatchHeader.SIZE_BYTES && size <= room ? size : room;
        expectedOffset = offsetsByPosition.getOrDefault(position, UNKNOWN);
    }

    /** The base offset is outside the CRC, so a batch counts only where it is expected (I9). */
    private void take(ByteBuffer batch, boolean isCorrected) throws IOException {
        long at = position;
        long base = expectedOffset == UNKNOWN ? BatchHeader.baseOffset(batch, 0) : expectedOffset;
        position += batch.limit();
        expectedOffset = base + BatchHeader.nextOffset(batch, 0) - BatchHeader.baseOffset(batch, 0);
        if (base == BatchHeader.baseOffset(batch, 0)) {
            listener.intact(at, batch, isCorrected);
        } else {
            listener.damaged(base, BatchHeader.crc(batch, 0));
        }
    }

    /** Returns the batch at the position if it is valid with this size. */
    private @Nullable ByteBuffer batch(long size) {
        ByteBuffer batch = bytes(position, size < BatchHeader.SIZE_BYTES || size > Integer.MAX_VALUE ? 0 : (int) size);
        if (batch.limit() < BatchHeader.SIZE_BYTES) {
            return null;
        }
        batch.putInt(BatchHeader.LENGTH_AT, (int) size - BatchHeader.PREFIX_BYTES);
        return BatchCheck.check(batch, 0, batch.limit(), Integer.MAX_VALUE).isValid() ? batch : null;
    }

    /** Returns the size at which the batch has this CRC, or 0. There is one if only its length field is damaged. */
    private long sizeByCrc(int expected, long sizeMax) {
        CRC32C crc = new CRC32C();
        ByteBuffer block = ByteBuffer.allocate(0);
        for (long size = BatchHeader.ATTRIBUTES_AT; size < sizeMax; size++) {
            block = block.hasRemaining() ? block : bytes(position + size, BLOCK_BYTES);
            if (!block.hasRemaining()) {
                break;
            }
            crc.update(block.get());
            if ((int) crc.getValue() == expected) {
                return size + 1;
            }
        }
        return 0;
    }

    /** Returns fewer bytes at the end of the file, and none if they are unreadable, which counts as damage. */
    private ByteBuffer bytes(long at, int count) {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        try {
            return bytes.slice(0, Math.max(0, file.read(bytes, at)));
        } catch (IOException unreadable) {
            return ByteBuffer.allocate(0);
        }
    }
}
