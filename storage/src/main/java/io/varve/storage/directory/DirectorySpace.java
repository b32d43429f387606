// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.FileStore.Mode;
import io.varve.storage.file.FullDisk;
import io.varve.storage.file.IoAction;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.WatchedFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file system of a storage directory, with what it takes to get out of a full disk (H14, H15).
 *
 * <p>Free bytes show neither a quota nor a lack of inodes. So any call that the disk refuses for lack of space makes it full, until a
 * {@link #probe} succeeds.
 *
 * <p>Only deleting records frees space, but a deletion must first write a little. Two ballast files keep that room, and one inode each. The
 * first is {@link #borrow borrowed} for writes that give back about as much as they take, such as a checkpoint, and is refilled at once. The
 * second is {@link #spend spent} on producer snapshots. With one file, the snapshots of many logs would leave no room for their checkpoint.
 *
 * <p><i>Thread-safe.</i>
 */
final class DirectorySpace extends WatchedFiles {

    private static final Logger LOG = LoggerFactory.getLogger(DirectorySpace.class);

    private static final int BALLAST_BYTES = 256 << 10;
    private static final int BLOCK_BYTES = 4096;

    /** With less free space, the logs and the metadata need it more than a spent ballast does. */
    private static final int ROOM_FOR_BALLAST_BYTES = 64 * BALLAST_BYTES;

    /** The first append to a log creates a directory and three files, and a roll with its snapshot and a checkpoint five more. */
    private static final int PROBE_FILES = 8;

    private final Path directory;
    private final Path borrowed;
    private final Path spent;
    private final AtomicReference<@Nullable String> refusal = new AtomicReference<>();

    private int borrowedBytes = BALLAST_BYTES; // guarded by this
    private boolean isFilled; // guarded by this

    DirectorySpace(FileStore files, Path directory) {
        super(files);
        this.directory = directory;
        borrowed = directory.resolve(".ballast");
        spent = directory.resolve(".snapshots.ballast");
    }

    @Override
    protected void failed(IOException failure) {
        if (FullDisk.isCauseOf(failure)) {
            refusal.set(
                    failure instanceof FileSystemException named && named.getReason() != null
                            ? named.getReason()
                            : failure.getMessage());
        }
    }

    /** See {@link io.varve.storage.DataDirectory#probeSpace}. */
    Optional<String> probe() throws IOException {
        if (refusal.get() != null) {
            tryWriting();
        }
        return Optional.ofNullable(refusal.get());
    }

    private synchronized void tryWriting() throws IOException {
        // A probe must not take the last bytes, not even for a moment, because the metadata log may be about to use
        // them.
        if (freeBytes(directory) < 2L * (borrowedBytes + 2 * BALLAST_BYTES)) {
            return;
        }
        refusal.set(null); // first, so that a refusal on another thread is not forgotten
        try {
            isFilled = fill(borrowed, borrowedBytes) && fill(spent, BALLAST_BYTES);
            for (int i = 0; i < PROBE_FILES && refusal.get() == null; i++) {
                fill(probeFile(i), BALLAST_BYTES / PROBE_FILES);
            }
        } finally {
            deleteProbe();
        }
    }

    private Path probeFile(int number) {
        return directory.resolve(".probe-" + number + ".tmp");
    }

    /** Deletes the files of a probe, which a crash may have interrupted. */
    synchronized void deleteProbe() throws IOException {
        for (int i = 0; i < PROBE_FILES; i++) {
            if (exists(probeFile(i))) {
                delete(probeFile(i));
            }
        }
    }

    /** Runs a small write that a deletion depends on. If the disk is full, it runs again in the room of the ballast. */
    void borrow(IoAction write) throws IOException {
        IOException refused = attempt(write);
        if (refused != null) {
            synchronized (this) {
                try {
                    retry(write, refused, borrowed, spent);
                } finally {
                    refill(
                            borrowed,
                            borrowedBytes); // at once, because another program may be waiting for every free byte
                }
            }
        }
    }

    /** Runs a write that keeps its space. If the disk is full, it runs again in the room of the second ballast, if that is left. */
    void spend(IoAction write) throws IOException {
        IOException refused = attempt(write);
        if (refused != null) {
            retry(write, refused, spent);
        }
    }

    private synchronized void retry(IoAction write, IOException first, Path... ballasts) throws IOException {
        IOException refused = first;
        for (Path ballast : ballasts) {
            if (exists(ballast)) {
                isFilled = false;
                delete(ballast);
                refused = attempt(write);
                if (refused == null) {
                    return;
                }
            }
        }
        throw refused;
    }

    /** Returns the failure of a write that found no room, and throws any other. */
    private static @Nullable IOException attempt(IoAction write) throws IOException {
        try {
            write.run();
            return null;
        } catch (IOException e) {
            if (LogException.of("writing", e).kind() != Kind.DISK_FULL) {
                throw e;
            }
            return e;
        }
    }

    /** Restores the ballast if there is room, and enlarges it to hold at least two checkpoint files of this size. */
    synchronized void keepRoomFor(int checkpointBytes) throws IOException {
        boolean hasOutgrown = 2L * checkpointBytes > borrowedBytes;
        if (!isFilled || hasOutgrown) {
            boolean hasRoom = freeBytes(directory) > ROOM_FOR_BALLAST_BYTES;
            borrowedBytes = hasOutgrown && hasRoom ? 3 * checkpointBytes : borrowedBytes;
            isFilled = (hasRoom || refusal.get() == null)
                    && refill(borrowed, borrowedBytes)
                    && hasRoom
                    && refill(spent, BALLAST_BYTES);
        }
    }

    private boolean refill(Path ballast, int bytes) {
        try {
            return fill(ballast, bytes);
        } catch (IOException e) {
            LOG.warn("could not write {}, and will retry: {}", ballast, e.toString());
            return false;
        }
    }

    /** Extends a file to this size, or as far as the disk has room, and returns whether it has the size. */
    private boolean fill(Path path, int bytes) throws IOException {
        // XFS refuses the whole of a write that does not fit, so smaller pieces take what is left.
        for (int piece = bytes; piece >= BLOCK_BYTES; piece /= 4) {
            ByteBuffer zeros = ByteBuffer.allocate(piece);
            IOException refused = attempt(() -> {
                try (StoreFile file = open(path, exists(path) ? Mode.WRITE : Mode.CREATE)) {
                    for (long at = file.size(); at < bytes; at += zeros.limit()) {
                        file.writeFully(zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - at)), at);
                    }
                }
            });
            if (refused == null) {
                return true;
            }
        }
        return false;
    }
}
