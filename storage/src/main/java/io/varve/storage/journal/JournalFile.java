// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One journal file. It is written sequentially, and is reused from its beginning once no log needs its groups.
 *
 * <p><i>Confined to the journal's write lock.</i>
 */
final class JournalFile {
    /** Recovery keeps every entry on the heap, so a file of very small batches is full early. */
    private static final int MAX_ENTRIES = 64 << 10;

    /** A file grows by this many zeros at a time, so that the flushes of the next groups have no size or allocation to commit. */
    static final int GROWTH_BYTES = 1 << 20;

    /** Groups are padded to whole blocks. To write a part of a block that has left the page cache, the kernel would first read it from the disk. */
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(GROWTH_BYTES + GroupFormat.BLOCK_BYTES).asReadOnlyBuffer();

    /** The zeros cost about as much as the commits that they save for groups of this size. */
    private static final int GROWING_GROUP_BYTES_MAX = 64 << 10;

    private final Path path;
    private final StoreFile file;
    private final Map<LogId, Long> ends = new HashMap<>();
    private int entries;
    private long position;
    private long sizeBytes;
    private long firstSequence;
    /** Whether the file was created beyond the limits in order to record a truncation. It accepts no batches until it is reused. */
    private boolean extra;

    private JournalFile(Path path, StoreFile file) {
        this.path = path;
        this.file = file;
    }

    static JournalFile create(FileStore files, Path path) throws IOException {
        StoreFile file = files.open(path, FileStore.Mode.REPLACE);
        Path directory = path.getParent();
        if (directory != null) {
            files.forceDirectory(directory);
        }
        return new JournalFile(path, file);
    }

    Path path() {
        return path;
    }

    /** Starts to write from the beginning of the file. {@code sequence} is that of the first group. */
    void begin(long sequence) {
        firstSequence = sequence;
        position = 0;
        entries = 0;
        ends.clear();
    }

    void extra(boolean value) {
        extra = value;
    }

    boolean isExtra() {
        return extra;
    }

    long firstSequence() {
        return firstSequence;
    }

    boolean hasRoom(long groupBytes, long fileBytes) {
        return position + groupBytes <= fileBytes && entries < MAX_ENTRIES;
    }

    /** Returns whether a group of this size would make the file larger, and is small enough to gain from zeros behind it. */
    boolean wantsZeros(long groupBytes) {
        return position + groupBytes > sizeBytes && groupBytes <= GROWING_GROUP_BYTES_MAX;
    }

    /**
     * Writes a group at the current position, which only {@link #flushed} advances.
     *
     * @param zerosBelow the position up to which zeros may follow the group
     */
    void write(ByteBuffer header, List<ByteBuffer> batches, long groupBytes, long zerosBelow) throws IOException {
        long groupEnd = position + GroupFormat.aligned(groupBytes);
        long end = Math.clamp(GroupFormat.aligned(zerosBelow), groupEnd, groupEnd + GROWTH_BYTES);
        ByteBuffer[] group = new ByteBuffer[batches.size() + 2];
        group[0] = header;
        for (int i = 0; i < batches.size(); i++) {
            group[i + 1] = batches.get(i);
        }
        group[group.length - 1] = ZEROS.slice(0, (int) (end - position - groupBytes));
        long at = position;
        int done = 0;
        try {
            while (done < group.length) {
                at += file.write(group, done, group.length - done, at); // may be short
                while (done < group.length && !group[done].hasRemaining()) {
                    done++;
                }
            }
        } catch (IOException e) {
            if (at > position) {
                removePartialGroup();
            }
            throw e;
        }
        sizeBytes = Math.max(sizeBytes, end);
    }

    /** Removes a partly written group. Its logs may assign the same offsets to other batches, so recovery must not find it. */
    private void removePartialGroup() throws JournalFlushException {
        try {
            sizeBytes = position;
            file.truncate(position);
        } catch (IOException e) {
            throw failed("truncation", e);
        }
        force();
    }

    void force() throws JournalFlushException {
        try {
            file.force();
        } catch (IOException e) {
            throw failed("flush", e);
        }
    }

    private JournalFlushException failed(String operation, IOException e) {
        return new JournalFlushException(
                new LogException(LogException.Kind.IO, path + ": " + operation + " failed: " + e.getMessage(), e));
    }

    /** Advances the position past a group that is now durable. */
    void flushed(long groupBytes) {
        position = GroupFormat.aligned(position + groupBytes);
    }

    /** Durably removes the groups of earlier uses, and also those of this use if it began below {@code sequence}. */
    void eraseBelow(long sequence) throws IOException {
        if (firstSequence < sequence) {
            begin(firstSequence);
        }
        if (file.size() > position) {
            sizeBytes = position;
            file.truncate(position);
            force();
        }
    }

    /** Counts an entry that is written to this file, and records how far its log's batches reach. */
    void recordEntry(GroupFormat.Entry entry) {
        entries++;
        if (entry.sizeBytes() != GroupFormat.TRUNCATION) {
            ends.merge(entry.log(), entry.offset() + 1, Math::max);
        }
    }

    boolean reaches(LogId log, long offset) {
        return ends.getOrDefault(log, 0L) > offset;
    }

    void recordTruncation(LogId log, long offset) {
        ends.computeIfPresent(log, (id, end) -> Math.min(end, offset));
    }

    int logCount() {
        return ends.size();
    }

    /** Adds the logs whose batches are in this file, each with an offset above the base offset of its last batch. */
    void addEndsTo(Map<LogId, Long> all) {
        ends.forEach((log, end) -> all.merge(log, end, Math::max));
    }

    void close() throws IOException {
        file.close();
    }
}
