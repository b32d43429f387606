// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A file of sorted key-value pairs, which is searched with a binary search on disk. It is open only during an operation, because a node has
 * thousands of them.
 *
 * <pre>
 * 0  key    int64   never decreases from entry to entry
 * 8  value  int32
 * 12 crc    uint32  CRC32C of the segment's base offset, key and value, which detects a torn or foreign entry
 * </pre>
 *
 * <p><i>Immutable</i>; a single writer appends to the file.
 */
public final class IndexFile {
    public static final int VALUE_AT = Long.BYTES;
    static final int CRC_AT = VALUE_AT + Integer.BYTES;
    public static final int ENTRY_BYTES = CRC_AT + Integer.BYTES;
    private static final int BLOCK_ENTRIES = 256;

    private final FileStore files;
    private final Path directory;
    private final String suffix;
    private final long baseOffset;
    private final byte[] baseOffsetBytes;

    public IndexFile(FileStore files, Path directory, String suffix, long baseOffset) {
        this.files = files;
        this.directory = directory;
        this.suffix = suffix;
        this.baseOffset = baseOffset;
        this.baseOffsetBytes =
                ByteBuffer.allocate(Long.BYTES).putLong(baseOffset).array();
    }

    /** Computes the path on demand, to save heap: a node has thousands of idle index files. */
    Path path() {
        return directory.resolve(SegmentNames.of(baseOffset, suffix));
    }

    void putEntry(ByteBuffer into, long key, int value) {
        int start = into.position();
        into.putLong(key).putInt(value);
        into.putInt(crc(into, start));
    }

    /** Writes whole entries after the first {@code count} entries, overwriting what is there. */
    void write(ByteBuffer entries, int count) throws IOException {
        // The first write also empties any stale file of the same name.
        FileStore.Mode mode = count > 0 ? FileStore.Mode.WRITE : FileStore.Mode.REPLACE;
        try (StoreFile file = files.open(path(), mode)) {
            file.writeFully(entries, (long) count * ENTRY_BYTES);
        }
    }

    /** Returns the last of the first {@code count} entries whose key is at most {@code key}, or an empty buffer if there is none. */
    ByteBuffer floor(long key, int count) throws IOException, DamagedIndexException {
        ByteBuffer block = ByteBuffer.allocate(Math.min(count, BLOCK_ENTRIES) * ENTRY_BYTES)
                .limit(0);
        ByteBuffer found = ByteBuffer.allocate(ENTRY_BYTES).limit(0);
        try (StoreFile file = TolerantFile.open(files, path())) {
            int low = 0;
            int high = count - 1;
            int blockStart = -1;
            while (low <= high) {
                int middle = (low + high) >>> 1;
                if (blockStart
                        < 0) { // Once the remaining entries fit into the block, one read serves all further probes.
                    blockStart = high - low < BLOCK_ENTRIES ? low : -1;
                    block.clear().limit((blockStart < 0 ? 1 : high - low + 1) * ENTRY_BYTES);
                    file.read(block, (long) (blockStart < 0 ? middle : low) * ENTRY_BYTES);
                    block.flip();
                }
                int at = blockStart < 0 ? 0 : (middle - blockStart) * ENTRY_BYTES;
                if (!isEntry(block, at)) {
                    throw new DamagedIndexException(path() + ": entry " + middle + " of " + count + " is damaged");
                }
                if (block.getLong(at) <= key) {
                    found.clear().put(0, block, at, ENTRY_BYTES);
                    low = middle + 1;
                } else {
                    high = middle - 1;
                }
            }
        }
        return found;
    }

    /** Returns the whole file, or an empty buffer if it is missing. */
    public ByteBuffer readAll() throws IOException {
        if (!files.exists(path())) {
            return ByteBuffer.allocate(0);
        }
        try (StoreFile file = TolerantFile.open(files, path())) {
            ByteBuffer all = ByteBuffer.allocate((int) Math.min(file.size(), Integer.MAX_VALUE - ENTRY_BYTES));
            file.read(all, 0);
            return all.flip();
        }
    }

    /** Returns the first entry of an existing file. The caller must verify it with {@link #isEntry}. */
    ByteBuffer first() throws IOException {
        ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES);
        try (StoreFile file = TolerantFile.open(files, path())) {
            file.read(entry, 0);
        }
        return entry.flip();
    }

    /** Returns the last entry, or an empty buffer if it is missing or damaged, or if the file ends with a partial entry. */
    ByteBuffer last() throws IOException {
        ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES);
        if (files.exists(path())) {
            try (StoreFile file = TolerantFile.open(files, path())) {
                long size = file.size();
                if (size >= ENTRY_BYTES && size % ENTRY_BYTES == 0) {
                    file.read(entry, size - ENTRY_BYTES);
                }
            }
        }
        return isEntry(entry.flip(), 0) ? entry : entry.limit(0);
    }

    int countInFile() throws IOException {
        try (StoreFile file = TolerantFile.open(files, path())) {
            return (int) (file.size() / ENTRY_BYTES);
        }
    }

    /** Truncates the file to {@code count} entries. This is durable, because an old entry must not reappear after new ones. */
    void truncate(int count) throws IOException {
        if (!files.exists(path())) {
            return;
        }
        try (StoreFile file = openOrReplace()) {
            file.truncate((long) count * ENTRY_BYTES);
            FlushFailedException.force(file);
        }
    }

    /** H1: an index is only a hint, so a file that cannot be opened must not fail its storage directory. */
    private StoreFile openOrReplace() throws IOException {
        try {
            return files.open(path(), FileStore.Mode.WRITE);
        } catch (IOException e) {
            if (!TolerantFile.cannotBeOpened(files, path(), e)) {
                throw e;
            }
        }
        delete();
        FlushFailedException.forceDirectory(files, directory);
        return files.open(path(), FileStore.Mode.CREATE);
    }

    void delete() throws IOException {
        files.delete(path());
    }

    public boolean isEntry(ByteBuffer bytes, int at) {
        return bytes.limit() - at >= ENTRY_BYTES && crc(bytes, at) == bytes.getInt(at + CRC_AT);
    }

    private int crc(ByteBuffer bytes, int at) {
        CRC32C crc = new CRC32C();
        crc.update(baseOffsetBytes);
        crc.update(bytes.array(), at, CRC_AT);
        return (int) crc.getValue();
    }

    @Override
    public String toString() {
        return path().toString();
    }
}
