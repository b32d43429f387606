// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * One file of consecutive batches, and its index. Readers share one reference-counted file handle, which is opened on first use. A segment
 * can be deleted while it is read; it stays readable until the last reader releases it.
 *
 * <p>Invariant: the bytes below {@link #sizeBytes} are whole batches that cover the offsets from {@link #baseOffset} to {@link #endOffset}.
 * The last of them may be {@link DeferredBatches}, which the file that {@link #acquire} returns includes.
 *
 * <p><i>Thread-safe</i>, with a single writer.
 */
public final class Segment {
    private final FileStore files;
    private final Path directory;
    private final long baseOffset;
    private final SegmentIndex index;
    private final DeferredBatches deferred = new DeferredBatches();
    /** The path of a segment that was written under a temporary name, or null if the path follows from the base offset. */
    private volatile @Nullable Path explicitPath; // volatile: written under this, read by any thread
    /** The segment that has replaced this one. It is set before this one refuses new readers. */
    private volatile @Nullable Segment successor;
    // volatile: published by the single writer, read by any thread
    private volatile long endOffset;
    private volatile long newestTimestamp = SegmentIndex.NO_TIMESTAMP;
    private volatile long sizeBytes;
    private volatile boolean damagedAndWalked; // volatile: set and read by any reader
    private @Nullable StoreFile file; // guarded by this
    private int revision; // guarded by this
    private int readers; // guarded by this
    private boolean usedRecently; // guarded by this
    private boolean deleted; // guarded by this

    public Segment(FileStore files, Path directory, long baseOffset) {
        this(files, directory, baseOffset, null);
    }

    /** Creates a segment whose file has the temporary name {@code path}, unless that is null. */
    public Segment(FileStore files, Path directory, long baseOffset, @Nullable Path path) {
        this.files = files;
        this.directory = directory;
        explicitPath = path;
        this.baseOffset = baseOffset;
        endOffset = baseOffset;
        index = new SegmentIndex(files, directory, baseOffset);
    }

    public long baseOffset() {
        return baseOffset;
    }

    public long endOffset() {
        return endOffset;
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Returns the highest timestamp of all batches, or {@link SegmentIndex#NO_TIMESTAMP} if none has one. */
    public long newestTimestamp() {
        return newestTimestamp;
    }

    /**
     * Returns an upper bound of the records' timestamps. It is {@link Long#MAX_VALUE} until the timestamps that an earlier release indexed
     * are verified.
     */
    public long timestampBound() {
        return knowsNewestTimestamp() ? newestTimestamp : Long.MAX_VALUE;
    }

    public boolean knowsNewestTimestamp() {
        return damagedAndWalked || index.hasVerifiedTimes();
    }

    /** Accepts the newest timestamp of the readable batches as the segment's age, because damage prevents replacing its format 1 index. */
    void acceptPartialNewestTimestamp() {
        damagedAndWalked = true;
    }

    /** Corrects the newest timestamp of a sealed segment. */
    void raiseNewestTimestamp(long timestamp) {
        newestTimestamp = Math.max(newestTimestamp, timestamp);
    }

    public DeferredBatches deferred() {
        return deferred;
    }

    public SegmentIndex index() {
        return index;
    }

    /** Computes the path on demand, to save heap: a node has thousands of idle segments. */
    public Path path() {
        Path other = explicitPath;
        return other != null ? other : directory.resolve(SegmentNames.of(baseOffset, SegmentNames.LOG));
    }

    /** Makes written batches visible to readers. The size is set last, so a reader that sees it also sees the other fields. */
    public void publish(long newEndOffset, long newSizeBytes, long newNewestTimestamp) {
        endOffset = newEndOffset;
        newestTimestamp = newNewestTimestamp;
        sizeBytes = newSizeBytes;
    }

    /** Returns the file for a reader, which must call {@link #release}. The file then stays open for later readers. */
    StoreFile acquire() throws IOException {
        return acquire(true);
    }

    /**
     * Like {@link #acquire()}, but does not keep the file open afterwards. Background tasks that visit every log use it to save file
     * descriptors.
     */
    public StoreFile acquireTransient() throws IOException {
        return acquire(false);
    }

    private synchronized StoreFile acquire(boolean keepOpen) throws IOException {
        if (deleted) {
            throw new LogException(Kind.OUT_OF_RANGE, path() + " has been deleted");
        }
        StoreFile open = file;
        if (open == null || !open.isOpen()) {
            open = deferred.appendedTo(TolerantFile.open(files, path()));
            file = open;
        }
        readers++;
        usedRecently |= keepOpen;
        return open;
    }

    public synchronized void release() throws IOException {
        readers--;
        if (readers == 0 && (deleted || !usedRecently)) {
            close();
        }
    }

    /** Returns how often a patch has overwritten bytes of the file. */
    public synchronized int revision() {
        return revision;
    }

    public synchronized void overwritten() {
        revision++;
    }

    /** Returns the segment that has replaced this one, or null. */
    @Nullable
    public Segment successor() {
        return successor;
    }

    /** Redirects new readers to {@code next}. Reads in progress continue on the old file. */
    public void replacedBy(Segment next) throws IOException {
        successor = next;
        retire();
    }

    /** Renames the file. Reads in progress are not affected. */
    public synchronized void rename(Path to) throws IOException {
        files.rename(path(), to);
        explicitPath = to;
    }

    /** Closes the readers' file handle as soon as no reader has it. */
    public synchronized void closeIfUnused() throws IOException {
        usedRecently = false;
        closeIfIdle();
    }

    /** Closes the readers' file handle if it has not been used since the previous call. */
    synchronized void closeIfIdle() throws IOException {
        if (readers == 0 && !usedRecently) {
            close();
        }
        usedRecently = false;
    }

    /** Refuses new readers and deletes the files. The disk space is freed when the last reader releases the file. */
    public void delete() throws IOException {
        retire();
        index.delete();
        files.delete(path());
    }

    /** Refuses new readers, without deleting the files. */
    synchronized void retire() throws IOException {
        deleted = true;
        if (readers == 0) {
            close();
        }
    }

    private void close() throws IOException { // holds this
        StoreFile open = file;
        if (open != null) {
            file = null;
            open.close();
        }
    }

    @Override
    public String toString() {
        return path() + " [" + baseOffset + ", " + endOffset + "), " + sizeBytes + " bytes";
    }
}
