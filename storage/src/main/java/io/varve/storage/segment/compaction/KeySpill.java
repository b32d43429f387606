// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.storage.segment.LogState;
import io.varve.storage.segment.compaction.ScratchFile.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the superseded records of a log that has more keys than a {@link KeyMap} holds, with work that is linear in their number (H20).
 *
 * <ol>
 *   <li>{@link #add} distributes the hash and offset of every record to buckets, each of which is a chain of blocks in offset order. All records of a
 *       key fall into one bucket, and the uncompacted keys of a bucket fit into the map.
 *   <li>{@link #resolve} reads each bucket twice: once to fill the map, and once to overwrite each block with its superseded offsets.
 *   <li>{@link #superseded} merges the buckets' lists of offsets.
 * </ol>
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class KeySpill implements AutoCloseable {
    private static final int ENTRY_BYTES = 3 * Long.BYTES;

    /**
     * The dimensions of a spill.
     *
     * @param entries the number of records that it takes
     */
    record Layout(int buckets, int blockEntries, long entries) {
        /** The share of the map that an average bucket fills. The rest is for chance. */
        private static final double FILL = 0.8;

        private static final long BUFFER_BYTES_MIN = 256 << 10;
        private static final int BLOCK_BYTES_MIN = 1 << 10;
        private static final int BLOCK_BYTES_MAX = 64 << 10;

        /** Returns the layout that covers as many records as the limits allow. The buckets' buffers take an eighth as much heap as the map. */
        static Layout of(long cleanRecords, long dirtyRecords, KeyMap map, long fileBytesMax) {
            long bufferBytes = Math.max(BUFFER_BYTES_MIN, map.maxSizeBytes() / 8);
            long bucketKeys = Math.max(1, (long) (FILL * map.maxKeys()));
            long buckets = Math.min(dirtyRecords / bucketKeys + 1, bufferBytes / BLOCK_BYTES_MIN);
            long blockEntries = Math.min(bucketKeys, Math.min(BLOCK_BYTES_MAX, bufferBytes / buckets) / ENTRY_BYTES);
            long wanted = cleanRecords + Math.min(dirtyRecords, buckets * bucketKeys);
            long fullBlocks = Math.min(wanted / blockEntries + 1, fileBytesMax / blockBytes(blockEntries) - buckets);
            return new Layout((int) buckets, (int) blockEntries, Math.min(wanted, fullBlocks * blockEntries));
        }

        private static int blockBytes(long blockEntries) {
            return (int) (ScratchFile.HEADER_BYTES + blockEntries * ENTRY_BYTES);
        }

        /** Each bucket ends with a block that is not full. */
        long fileBytes() {
            return (entries / blockEntries + buckets) * blockBytes(blockEntries);
        }
    }

    /** The block that a bucket is filling. The first block of a bucket has the bucket's number. */
    private static final class OpenBlock {
        final ByteBuffer entries;
        long number;

        OpenBlock(long number, int payloadBytes) {
            this.number = number;
            entries = ScratchFile.newBlock(payloadBytes);
        }
    }

    private final Layout layout;
    private final long dirtyFrom;
    private final ScratchFile file;
    private final List<OpenBlock> open = new ArrayList<>();
    private final ByteBuffer keysBlock;
    private final ByteBuffer offsetsBlock;
    private long entries;
    private long unusedBlock;
    // The progress of resolve().
    private int bucket;
    private long block;
    private boolean isMapFilled;
    private long endOffset;
    private long keys;

    /** @param dirtyFrom the records below it can be superseded, but supersede nothing */
    KeySpill(LogState state, Layout layout, long dirtyFrom) throws IOException {
        this.layout = layout;
        this.dirtyFrom = dirtyFrom;
        for (int i = 0; i < layout.buckets; i++) {
            open.add(new OpenBlock(i, layout.blockEntries * ENTRY_BYTES));
        }
        unusedBlock = layout.buckets;
        keysBlock = ScratchFile.newBlock(layout.blockEntries * ENTRY_BYTES);
        offsetsBlock = ScratchFile.newBlock(layout.blockEntries * Long.BYTES);
        file = new ScratchFile(state, Layout.blockBytes(layout.blockEntries));
    }

    /** Takes the records in offset order. Returns false, and records nothing, if the spill is full. */
    boolean add(KeyHash hash, long offset) throws IOException {
        if (entries == layout.entries) {
            return false;
        }
        entries++;
        // The map's slots depend on the other half of the hash.
        OpenBlock last = open.get((int) Math.multiplyHigh(hash.low() >>> 1, (long) layout.buckets << 1));
        last.entries.putLong(hash.high()).putLong(hash.low()).putLong(offset);
        if (!last.entries.hasRemaining()) {
            file.write(last.number, Kind.KEYS, last.entries, unusedBlock);
            last.number = unusedBlock++;
        }
        return true;
    }

    /** Writes the last blocks, after all records below {@code addedEndOffset} were added. */
    void finishAdding(long addedEndOffset) throws IOException {
        for (OpenBlock last : open) {
            file.write(last.number, Kind.KEYS, last.entries, ScratchFile.END);
        }
        open.clear();
        endOffset = addedEndOffset;
    }

    /** Continues for about {@code maxBytes}, and returns whether all buckets are resolved. The map must be empty at first. */
    boolean resolve(KeyMap latest, long maxBytes) throws IOException {
        long before = bytesRead() + bytesWritten();
        while (bucket < layout.buckets && bytesRead() + bytesWritten() - before < maxBytes) {
            long next = file.read(block, Kind.KEYS, keysBlock);
            if (isMapFilled) {
                listSuperseded(latest);
                file.write(block, Kind.OFFSETS, offsetsBlock, next);
            } else {
                fill(latest);
            }
            if (next == ScratchFile.END && isMapFilled) {
                keys += latest.keys();
                latest.clear();
                bucket++;
            }
            isMapFilled ^= next == ScratchFile.END;
            block = next == ScratchFile.END ? bucket : next;
        }
        return bucket == layout.buckets;
    }

    private void fill(KeyMap latest) {
        while (keysBlock.hasRemaining()) {
            long high = keysBlock.getLong();
            long low = keysBlock.getLong();
            long offset = keysBlock.getLong();
            if (offset >= dirtyFrom && offset < endOffset && !latest.put(high, low, offset)) {
                endOffset = offset;
            }
        }
    }

    private void listSuperseded(KeyMap latest) {
        while (keysBlock.hasRemaining()) {
            long high = keysBlock.getLong();
            long low = keysBlock.getLong();
            long offset = keysBlock.getLong();
            if (latest.get(high, low) > offset) {
                offsetsBlock.putLong(offset);
            }
        }
    }

    /** Returns the offset below which all keys were compared. It falls if a bucket has more keys than the map holds. */
    long endOffset() {
        return endOffset;
    }

    /** Returns the number of distinct uncompacted keys in the buckets that are resolved. */
    long keys() {
        return keys;
    }

    /** Returns a new reader of the superseded offsets, once all buckets are resolved. */
    SupersededOffsets superseded() throws IOException {
        return new SupersededOffsets(file, layout.buckets, layout.blockEntries);
    }

    long bytesRead() {
        return file.bytesRead();
    }

    long bytesWritten() {
        return file.bytesWritten();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
