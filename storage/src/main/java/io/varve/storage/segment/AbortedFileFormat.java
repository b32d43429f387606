// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.AbortedRange;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The format of an {@code OFFSET.aborted} file. The index lets a lookup skip blocks, and each block has its own CRC32C.
 *
 * <pre>
 * magic       int64   VRVABRT1
 * startOffset int64
 * endOffset   int64   as in the name
 * count       int32   of ranges
 * index               per block: lowest first offset int64, last marker offset int64, CRC uint32
 * crc         uint32  of all preceding bytes
 * blocks              128 ranges each, the last one fewer: producer id, first offset and marker offset, each int64
 * </pre>
 */
public final class AbortedFileFormat {
    private static final long MAGIC = 0x5652_5641_4252_5431L;
    private static final int START_OFFSET_AT = Long.BYTES;
    private static final int END_OFFSET_AT = START_OFFSET_AT + Long.BYTES;
    private static final int COUNT_AT = END_OFFSET_AT + Long.BYTES;
    private static final int INDEX_AT = COUNT_AT + Integer.BYTES;
    private static final int INDEX_ENTRY_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final int RANGE_BYTES = 3 * Long.BYTES;
    private static final int BLOCK_RANGES = 128;

    private AbortedFileFormat() {}

    static ByteBuffer encode(long startOffset, long endOffset, List<AbortedRange> ranges) {
        requireOrder(startOffset, endOffset, ranges);
        int count = ranges.size();
        int blocksAt = Math.toIntExact(blocksAt(count));
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(blocksAt + (long) count * RANGE_BYTES));
        bytes.putLong(MAGIC).putLong(startOffset).putLong(endOffset).putInt(count);
        for (int first = 0; first < count; first += BLOCK_RANGES) {
            List<AbortedRange> part = ranges.subList(first, Math.min(count, first + BLOCK_RANGES));
            ByteBuffer block = bytes.slice(blocksAt + first * RANGE_BYTES, part.size() * RANGE_BYTES);
            long lowest = Long.MAX_VALUE;
            for (AbortedRange range : part) {
                block.putLong(range.producerId()).putLong(range.firstOffset()).putLong(range.markerOffset());
                lowest = Math.min(lowest, range.firstOffset());
            }
            bytes.putLong(lowest)
                    .putLong(part.get(part.size() - 1).markerOffset())
                    .putInt(crc(block, block.limit()));
        }
        return bytes.putInt(crc(bytes, bytes.position())).clear();
    }

    private static void requireOrder(long startOffset, long endOffset, List<AbortedRange> ranges) {
        long previous = startOffset - 1;
        for (AbortedRange range : ranges) {
            if (range.markerOffset() <= previous || range.markerOffset() >= endOffset) {
                throw new IllegalArgumentException(
                        range + " must have its marker above offset " + previous + " and below " + endOffset);
            }
            previous = range.markerOffset();
        }
    }

    /** See {@link io.varve.storage.AbortedFiles#read}. */
    static List<AbortedRange> read(
            FileStore files, Path path, long startOffset, long endOffset, long fromOffset, long untilOffset)
            throws IOException {
        List<AbortedRange> found = new ArrayList<>();
        try (TolerantFile file = TolerantFile.open(files, path)) {
            if (file.failure() instanceof NoSuchFileException) {
                throw damaged(path, "the file is missing");
            }
            ByteBuffer index = index(file, path, endOffset);
            if (index.getLong(START_OFFSET_AT) > startOffset) {
                throw damaged(
                        path, "it begins at offset " + index.getLong(START_OFFSET_AT) + ", not at " + startOffset);
            }
            int count = index.getInt(COUNT_AT);
            index.position(INDEX_AT);
            for (int first = 0; first < count; first += BLOCK_RANGES) {
                long lowestFirstOffset = index.getLong();
                long lastMarkerOffset = index.getLong();
                int crc = index.getInt();
                if (lastMarkerOffset < fromOffset || lowestFirstOffset >= untilOffset) {
                    continue;
                }
                long position = index.limit() + (long) first * RANGE_BYTES;
                ByteBuffer block = bytes(file, position, Math.min(BLOCK_RANGES, count - first) * RANGE_BYTES);
                if (crc(block, block.limit()) != crc) {
                    throw damaged(path, "the CRC of the block at byte " + position + " does not match");
                }
                while (block.hasRemaining()) {
                    AbortedRange range = new AbortedRange(block.getLong(), block.getLong(), block.getLong());
                    if (range.markerOffset() >= fromOffset && range.firstOffset() < untilOffset) {
                        found.add(range);
                    }
                }
            }
        }
        return found;
    }

    public static boolean isIntact(FileStore files, Path path, long endOffset) throws IOException {
        try {
            read(files, path, endOffset, endOffset, Long.MIN_VALUE, Long.MAX_VALUE);
            return true;
        } catch (LogException e) {
            if (e.kind() != Kind.DAMAGED) {
                throw e;
            }
            return false;
        }
    }

    /** Returns the verified bytes before the first block. */
    private static ByteBuffer index(StoreFile file, Path path, long endOffset) throws IOException {
        ByteBuffer header = bytes(file, 0, INDEX_AT);
        int count = header.getInt(COUNT_AT);
        if (header.getLong(0) != MAGIC
                || header.getLong(END_OFFSET_AT) != endOffset
                || count < 0
                || file.size() != blocksAt(count) + (long) count * RANGE_BYTES) {
            throw damaged(path, "its header does not match its name, format or size");
        }
        ByteBuffer index = bytes(file, 0, (int) blocksAt(count));
        int crcAt = index.limit() - Integer.BYTES;
        if (crc(index, crcAt) != index.getInt(crcAt)) {
            throw damaged(path, "the CRC of its index does not match");
        }
        return index;
    }

    private static long blocksAt(int count) {
        return INDEX_AT + (count + (BLOCK_RANGES - 1L)) / BLOCK_RANGES * INDEX_ENTRY_BYTES + Integer.BYTES;
    }

    /** Bytes beyond the end of the file stay zero, and fail the caller's checks. */
    private static ByteBuffer bytes(StoreFile file, long position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        file.read(bytes, position);
        return bytes.clear();
    }

    private static int crc(ByteBuffer bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), bytes.arrayOffset(), length);
        return (int) crc.getValue();
    }

    private static LogException damaged(Path path, String why) {
        return new LogException(Kind.DAMAGED, path + " cannot be read: " + why);
    }
}
