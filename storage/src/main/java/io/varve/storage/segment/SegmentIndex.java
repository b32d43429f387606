// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The sparse index of one segment. {@code .index} maps an offset to a file position, and {@code .timeindex} maps the newest timestamp
 * before that batch to its relative offset; the two files have corresponding entries. Both are only hints: a gap costs a longer walk, and a
 * missing or corrupt index is rebuilt from the segment. They are therefore not flushed as they grow, and only the last few entries are in
 * memory.
 *
 * <p>The files of a sealed segment end with an extra entry for the segment's end offset, size and newest timestamp. That entry proves that
 * the segment was complete when it was rolled.
 *
 * <p>Format 2 begins with an entry for the segment's first batch, which format 1 never has. It states that the timestamps include batches
 * whose header has no plausible max timestamp. Format 1 left those out, so its timestamps may be too low. Earlier releases read format 2
 * like any other index, and drop that entry when they append to the segment or rebuild its index.
 *
 * <p><i>Thread-safe</i> for lookups, with a single writer.
 */
public final class SegmentIndex {
    private static final int PENDING = 64;
    /** Stands for a missing timestamp. */
    public static final long NO_TIMESTAMP = -1;

    private final FileStore files;
    private final Path directory;
    private final long baseOffset;
    private List<IndexEntry> pending = List.of(); // guarded by this
    private int inFile; // guarded by this
    private int lastPosition; // guarded by this; the position in the newest entry
    private boolean rebuilding; // guarded by this
    private volatile boolean timesVerified = true; // volatile: read by any thread; false for format 1

    SegmentIndex(FileStore files, Path directory, long baseOffset) {
        this.files = files;
        this.directory = directory;
        this.baseOffset = baseOffset;
    }

    private IndexFile offsets() {
        return new IndexFile(files, directory, SegmentNames.INDEX, baseOffset);
    }

    private IndexFile times() {
        return new IndexFile(files, directory, SegmentNames.TIME_INDEX, baseOffset);
    }

    private IndexEntry first() {
        return new IndexEntry(baseOffset, 0, NO_TIMESTAMP);
    }

    /** Returns whether the index has format 2, whose timestamps account for every record. */
    boolean hasVerifiedTimes() {
        return timesVerified;
    }

    /** Adds an entry, in offset order. Entries are buffered in memory and written when enough have accumulated. */
    void add(IndexEntry entry) throws IOException {
        boolean full;
        synchronized (this) {
            buffer(entry);
            lastPosition = entry.position();
            full = pending.size() >= PENDING;
        }
        if (full) {
            writePending();
        }
    }

    /** Appends the final entry of a sealed segment, and writes the buffered entries. */
    public void seal(long endOffset, int sizeBytes, long newestTimestamp) throws IOException {
        synchronized (this) {
            buffer(new IndexEntry(endOffset, sizeBytes, newestTimestamp));
        }
        writePending();
    }

    private void buffer(IndexEntry entry) { // holds this
        if (pending.isEmpty()) {
            pending = new ArrayList<>();
        }
        pending.add(entry);
    }

    /** Writes the buffered entries, if there are any. */
    void writePending() throws IOException {
        List<IndexEntry> entries;
        int before;
        synchronized (this) {
            if (pending.isEmpty()) {
                return;
            }
            entries = new ArrayList<>(pending);
            before = inFile;
            if (before == 0 && timesVerified) {
                entries.add(0, first());
            }
        }
        IndexFile offsets = offsets();
        IndexFile times = times();
        int written = 0;
        try {
            ByteBuffer offsetBytes = ByteBuffer.allocate(entries.size() * IndexFile.ENTRY_BYTES);
            ByteBuffer timeBytes = ByteBuffer.allocate(entries.size() * IndexFile.ENTRY_BYTES);
            for (IndexEntry entry : entries) {
                offsets.putEntry(offsetBytes, entry.offset(), entry.position());
                times.putEntry(timeBytes, entry.newestBefore(), (int) (entry.offset() - baseOffset));
            }
            offsets.write(offsetBytes.flip(), before);
            times.write(timeBytes.flip(), before);
            written = entries.size();
        } finally {
            synchronized (this) { // a failure leaves a gap, and the next entries overwrite any partial write
                inFile = before + written;
                pending = List.of();
            }
        }
    }

    /** Returns the last entry at or below {@code offset}. Its timestamp may be missing. */
    IndexEntry floor(long offset) throws IOException, DamagedIndexException {
        int count;
        synchronized (this) {
            for (int i = pending.size() - 1; i >= 0; i--) {
                if (pending.get(i).offset() <= offset) {
                    return pending.get(i);
                }
            }
            count = inFile;
        }
        if (count == 0) {
            return first();
        }
        ByteBuffer found = offsets().floor(offset, count);
        return found.limit() == 0
                ? first()
                : new IndexEntry(found.getLong(0), found.getInt(IndexFile.VALUE_AT), NO_TIMESTAMP);
    }

    /** Returns the highest indexed offset below which every record is older than {@code timestamp}. */
    long offsetBefore(long timestamp) throws IOException, DamagedIndexException {
        if (!timesVerified) {
            return baseOffset;
        }
        int count;
        synchronized (this) {
            for (int i = pending.size() - 1; i >= 0; i--) {
                if (pending.get(i).newestBefore() < timestamp) {
                    return pending.get(i).offset();
                }
            }
            count = inFile;
        }
        if (count == 0) {
            return baseOffset;
        }
        ByteBuffer found = times().floor(timestamp - 1, count);
        return found.limit() == 0 ? baseOffset : baseOffset + found.getInt(IndexFile.VALUE_AT);
    }

    /**
     * Opens the index of a sealed segment with this end offset and size.
     *
     * @param newestTimestamp receives the segment's newest timestamp at index 0
     * @return false if the files are incomplete and must be rebuilt
     */
    public boolean openSealed(long endOffset, long sizeBytes, long[] newestTimestamp) throws IOException {
        IndexFile offsets = offsets();
        IndexFile times = times();
        ByteBuffer lastOffset = offsets.last();
        ByteBuffer lastTime = times.last();
        if (lastOffset.limit() == 0 || lastTime.limit() == 0) {
            return false;
        }
        boolean complete = lastOffset.getLong(0) == endOffset
                && lastOffset.getInt(IndexFile.VALUE_AT) == sizeBytes
                && lastTime.getInt(IndexFile.VALUE_AT) == endOffset - baseOffset
                && offsets.countInFile() == times.countInFile();
        if (complete) {
            newestTimestamp[0] = lastTime.getLong(0);
            timesVerified = isFormat2(times.first());
            synchronized (this) {
                inFile = offsets.countInFile();
            }
        }
        return complete;
    }

    /** Uses whatever the files have, for a segment whose index cannot be rebuilt before its holes are repaired (H1). */
    public void openDamaged() throws IOException {
        int count = offsets().countInFile();
        timesVerified = count == 0 || isFormat2(times().first());
        synchronized (this) {
            inFile = count;
        }
    }

    /** Returns the intact entries. One whose timestamp is lost has the highest possible one. */
    public List<IndexEntry> entries() throws IOException {
        int count;
        List<IndexEntry> buffered;
        synchronized (this) {
            count = inFile;
            buffered = List.copyOf(pending);
        }
        IndexFile offsets = offsets();
        IndexFile times = times();
        ByteBuffer offsetBytes = offsets.readAll();
        ByteBuffer timeBytes = times.readAll();
        List<IndexEntry> entries = new ArrayList<>();
        for (int at = 0; at < count * IndexFile.ENTRY_BYTES; at += IndexFile.ENTRY_BYTES) {
            if (offsets.isEntry(offsetBytes, at)) {
                long newest = times.isEntry(timeBytes, at) ? timeBytes.getLong(at) : Long.MAX_VALUE;
                entries.add(
                        new IndexEntry(offsetBytes.getLong(at), offsetBytes.getInt(at + IndexFile.VALUE_AT), newest));
            }
        }
        entries.addAll(buffered);
        return entries;
    }

    /** Replaces all entries. If the disk is full, lookups start at the beginning of the segment. */
    public void replace(List<IndexEntry> entries) {
        try {
            reset();
            for (IndexEntry entry : entries) {
                add(entry);
            }
            writePending();
        } catch (IOException e) {
            invalidate();
        }
    }

    /** Detects the format from the first entry of the time index. */
    private boolean isFormat2(ByteBuffer timeBytes) {
        return times().isEntry(timeBytes, 0) && timeBytes.getInt(IndexFile.VALUE_AT) == 0;
    }

    /** A problem of an index file. {@code damaged} is false if the file is only incomplete, which a crash can cause. */
    public record Problem(Path file, boolean damaged, String what) {}

    /** Checks both files without changing them. The files of a {@code sealed} segment must be complete. */
    public List<Problem> problems(long endOffset, long sizeBytes, boolean sealed) throws IOException {
        List<Problem> problems = new ArrayList<>();
        for (IndexFile file : List.of(offsets(), times())) {
            ByteBuffer bytes = file.readAll();
            int whole = bytes.limit() / IndexFile.ENTRY_BYTES;
            for (int i = 0; i < whole; i++) {
                if (!file.isEntry(bytes, i * IndexFile.ENTRY_BYTES)) {
                    problems.add(new Problem(file.path(), true, "entry " + i + " of " + whole + " is damaged"));
                    break;
                }
            }
        }
        if (problems.isEmpty() && sealed && !isIntact(endOffset, sizeBytes)) {
            problems.add(new Problem(offsets().path(), false, "the index is incomplete"));
        }
        return problems;
    }

    /** Returns whether the files have entries for this segment, and no rebuild or swap is in progress. */
    public synchronized boolean isWritten() {
        return inFile > 0 && !rebuilding;
    }

    /** Returns whether the files of a sealed segment are complete and every entry has a valid CRC. */
    public boolean isIntact(long endOffset, long sizeBytes) throws IOException {
        IndexFile offsets = offsets();
        IndexFile times = times();
        ByteBuffer offsetBytes = offsets.readAll();
        ByteBuffer timeBytes = times.readAll();
        int size = offsetBytes.limit();
        if (size == 0 || size % IndexFile.ENTRY_BYTES != 0 || timeBytes.limit() != size) {
            return false;
        }
        for (int at = 0; at < size; at += IndexFile.ENTRY_BYTES) {
            if (!offsets.isEntry(offsetBytes, at) || !times.isEntry(timeBytes, at)) {
                return false;
            }
        }
        int last = size - IndexFile.ENTRY_BYTES;
        return offsetBytes.getLong(last) == endOffset
                && offsetBytes.getInt(last + IndexFile.VALUE_AT) == sizeBytes
                && timeBytes.getInt(last + IndexFile.VALUE_AT) == endOffset - baseOffset;
    }

    /**
     * Opens the index of the active segment. It keeps the leading valid entries below {@code endOffset} and truncates the rest. Returns the
     * last entry kept, or an entry for the segment's start if there is none.
     */
    IndexEntry openPrefix(long endOffset, long sizeBytes) throws IOException {
        IndexFile offsets = offsets();
        IndexFile times = times();
        ByteBuffer offsetBytes = offsets.readAll();
        ByteBuffer timeBytes = times.readAll();
        int entryCount = Math.min(offsetBytes.limit(), timeBytes.limit()) / IndexFile.ENTRY_BYTES;
        IndexEntry last = first();
        int count = 0;
        while (count < entryCount) {
            int at = count * IndexFile.ENTRY_BYTES;
            if (!offsets.isEntry(offsetBytes, at) || !times.isEntry(timeBytes, at)) {
                break;
            }
            IndexEntry entry = new IndexEntry(
                    offsetBytes.getLong(at), offsetBytes.getInt(at + IndexFile.VALUE_AT), timeBytes.getLong(at));
            if (count == 0 && entry.equals(last) && isFormat2(timeBytes)) {
                count++;
                continue;
            }
            boolean follows = entry.offset() > last.offset()
                    && entry.position() > last.position()
                    && entry.newestBefore() >= last.newestBefore()
                    && entry.offset() - baseOffset == timeBytes.getInt(at + IndexFile.VALUE_AT);
            if (!follows || entry.offset() >= endOffset || entry.position() >= sizeBytes) {
                break;
            }
            last = entry;
            count++;
        }
        if (offsetBytes.limit() != count * IndexFile.ENTRY_BYTES
                || timeBytes.limit() != count * IndexFile.ENTRY_BYTES) {
            offsets.truncate(count);
            times.truncate(count);
        }
        synchronized (this) {
            inFile = count;
            lastPosition = last.position();
            pending = List.of();
        }
        return last;
    }

    /** Does what {@link #openPrefix} does, and also detects the format. Recovery then reads the batches from the returned entry on. */
    IndexEntry recoverPrefix(long endOffset, long sizeBytes) throws IOException {
        IndexEntry last = openPrefix(endOffset, sizeBytes);
        timesVerified = last.position() == 0 || isFormat2(times().first());
        return last;
    }

    /**
     * Removes all entries, so lookups start at the beginning of the segment until new ones are added. The index has format 2 afterwards, so
     * a published segment must already have its true newest timestamp.
     */
    void reset() throws IOException {
        offsets().truncate(0);
        times().truncate(0);
        synchronized (this) {
            inFile = 0;
            lastPosition = 0;
            pending = List.of();
            timesVerified = true;
        }
    }

    /** Returns the file position in the newest entry. The next entry is due one index interval after it. */
    synchronized int lastPosition() {
        return lastPosition;
    }

    /** Stops using the entries in the files, which the next entries overwrite. It may be called while the writer adds entries. */
    synchronized void invalidate() {
        inFile = 0;
    }

    /**
     * Tries to take the exclusive right to rebuild or replace a sealed segment's index. After a result of true, {@link #endRebuild} must
     * follow.
     */
    public synchronized boolean beginRebuild() {
        boolean acquired = !rebuilding;
        rebuilding = true;
        return acquired;
    }

    public synchronized void endRebuild() {
        rebuilding = false;
    }

    public void delete() throws IOException {
        offsets().delete();
        times().delete();
    }
}
