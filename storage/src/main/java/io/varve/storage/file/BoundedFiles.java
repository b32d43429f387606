// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps a file system, so that its users never see a lack of file descriptors. Above a bound, and when the process has none left, it takes
 * the descriptor from a file that was not used recently, and that file reopens itself at its next use. If no file can spare one, the
 * operation waits. Waiting alone would not do, because the files that hold the descriptors are closed by the threads that wait.
 *
 * <p><i>Thread-safe.</i> A file's lock is taken before this object's, which is never held during I/O.
 */
public final class BoundedFiles implements FileStore {
    private static final Logger LOG = LoggerFactory.getLogger(BoundedFiles.class);

    private final FileStore files;
    private final int openMax;
    private final Runnable onFailedFlush;

    /** The failure of a flush that no user asked for. Its file may be closed by now, so every later flush reports it (P36). */
    private volatile @Nullable String flushFailure; // volatile: written and read by any thread

    // All of the following is guarded by this.
    /** The files that their users have not closed. The keys of one path, or of all paths below a directory, have a common prefix. */
    private final NavigableMap<String, ReopeningFile> byPath = new TreeMap<>();
    /** The files that hold a descriptor, in the order in which they are asked for it. */
    private final Set<ReopeningFile> holders = new LinkedHashSet<>();
    /** The paths that are being renamed, replaced or deleted. */
    private final List<Path> changing = new ArrayList<>();

    private long opened;
    private boolean hasWarned;

    public BoundedFiles(FileStore files, int openMax) {
        this(files, openMax, () -> {});
    }

    /**
     * @param openMax is exceeded only by files that are in use at that moment, or that were renamed or deleted while they were open
     * @param onFailedFlush runs when a file that gives up its descriptor cannot be flushed; it must not use this object
     */
    public BoundedFiles(FileStore files, int openMax, Runnable onFailedFlush) {
        this.onFailedFlush = onFailedFlush;
        this.files = files;
        this.openMax = openMax;
    }

    @Override
    public StoreFile open(Path path, Mode mode) throws IOException {
        ReopeningFile file;
        synchronized (this) {
            String key = path + "/" + opened++;
            file = new ReopeningFile(this, key, path, mode, changing.stream().anyMatch(path::startsWith));
            byPath.put(key, file);
        }
        try {
            file.open();
        } catch (IOException | RuntimeException | Error e) {
            closed(file);
            throw e;
        }
        return file;
    }

    /** Opens the underlying file of {@code holder}. */
    StoreFile descriptorFor(ReopeningFile holder, Path path, Mode mode) throws IOException {
        boolean freed = true;
        while (freed && isAtBound()) {
            freed = freeOne();
        }
        StoreFile file = retry(() -> files.open(path, mode));
        synchronized (this) {
            holders.add(holder);
        }
        return file;
    }

    void flushFailed(Path path, IOException cause) {
        flushFailure = "an earlier flush of " + path + " failed: " + cause.getMessage();
        onFailedFlush.run();
    }

    void requireNoFailedFlush() throws IOException {
        if (flushFailure != null) {
            throw new IOException(flushFailure);
        }
    }

    synchronized void released(ReopeningFile holder) {
        holders.remove(holder);
    }

    synchronized void closed(ReopeningFile file) {
        holders.remove(file);
        byPath.remove(file.key());
    }

    private synchronized boolean isAtBound() {
        boolean atBound = holders.size() >= openMax;
        if (atBound && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "the logs need more than their {} file descriptors, so files are closed and reopened, which is slower; {}",
                    openMax,
                    DescriptorShares.ofThisProcess().advice());
        }
        return atBound;
    }

    /** Asks each holder at most twice, because a file that was used since it was last asked declines once. */
    private boolean freeOne() {
        if (Thread.currentThread().isInterrupted()) {
            return false; // The JDK would fail the other file's flush.
        }
        for (int asked = 0; ; asked++) {
            ReopeningFile next = nextHolder(asked);
            if (next == null || next.releaseIfIdle()) {
                return next != null;
            }
        }
    }

    private synchronized @Nullable ReopeningFile nextHolder(int asked) {
        if (asked >= 2 * holders.size()) {
            return null;
        }
        ReopeningFile first = holders.iterator().next();
        holders.remove(first);
        holders.add(first);
        return first;
    }

    private <T> T retry(DescriptorShortage.Attempt<T> attempt) throws IOException {
        return DescriptorShortage.retry(attempt, this::freeOne);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        change(List.of(from, to), () -> files.rename(from, to));
    }

    @Override
    public void delete(Path path) throws IOException {
        change(List.of(path), () -> files.delete(path));
    }

    /** An open file must outlive its name. The files at and below these paths could not be reopened, so they keep their descriptors. */
    private void change(List<Path> paths, IoAction change) throws IOException {
        List<ReopeningFile> affected = new ArrayList<>();
        synchronized (this) {
            changing.addAll(paths);
            paths.forEach(path -> affected.addAll(
                    byPath.subMap(path + "/", path + "/" + Character.MAX_VALUE).values()));
        }
        try {
            for (ReopeningFile file : affected) {
                file.pin();
            }
            change.run();
        } finally {
            synchronized (this) {
                paths.forEach(changing::remove);
            }
        }
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return files.isDirectory(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return retry(() -> files.list(directory));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        files.createDirectories(directory);
    }

    /** Only the directory's {@code open} can lack a descriptor, so this never repeats a failed flush (P36). */
    @Override
    public void forceDirectory(Path directory) throws IOException {
        retry(() -> {
            files.forceDirectory(directory);
            return directory;
        });
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return retry(() -> files.lock(file));
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return files.freeBytes(directory);
    }
}
