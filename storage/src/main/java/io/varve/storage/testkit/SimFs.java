// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.testkit;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * An in-memory file system with a page cache. It guarantees no more than POSIX does:
 *
 * <ul>
 *   <li>Contents are durable only after {@link StoreFile#force}. After a power loss, each unflushed sector is old or new, and the file may
 *       have any size that it had since the last flush.
 *   <li>Names are durable only after {@link #forceDirectory}. A power loss keeps any subset of the later creations, renames and deletions,
 *       so a rename can survive without the file's data, and a deleted file can reappear.
 *   <li>A failed force leaves the pages clean and the disk in any state (fsyncgate).
 *   <li>A full disk accepts the part of a write that fits.
 * </ul>
 *
 * <p>A process crash ({@link #crash} or {@link #crashAfter}) loses only open files and locks. {@link #flipBit} simulates bit rot. The same
 * calls with the same seed give the same results.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SimFs implements FileStore {
    /** The kinds of operation into which a fault can be injected. */
    public enum Operation {
        READ,
        WRITE,
        FORCE,
        FORCE_DIRECTORY,
        OPEN,
        RENAME,
        DELETE
    }

    /** The visible contents of the file system at one moment. <i>Immutable.</i> */
    public static final class Snapshot {
        private final SimFolder root;

        private Snapshot(SimFolder root) {
            this.root = root;
        }
    }

    private static final Runnable NO_LISTENER = () -> {};

    private final SplittableRandom random;
    private final SimTree tree = new SimTree(); // guarded by this
    private final Set<Path> locks = new HashSet<>(); // guarded by this
    private final SimFaults faults = new SimFaults(); // guarded by this
    private int openFilesMax = Integer.MAX_VALUE; // guarded by this
    private long capacityBytes = Long.MAX_VALUE; // guarded by this
    private int filesMax = Integer.MAX_VALUE; // guarded by this
    private boolean shortWrites; // guarded by this
    private int processes; // guarded by this; the files of earlier processes are closed
    private int openFiles; // guarded by this
    private boolean crashWithPowerLoss; // guarded by this
    private Runnable deathListener = NO_LISTENER; // guarded by this

    public SimFs(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Returns the file system as one process sees it. Every call on it fails after the next {@link #crash} or {@link #losePower}. */
    public synchronized FileStore newProcess() {
        return new SimProcess(this, processes);
    }

    /** Returns the number of the current process, which increases with every crash and power loss, including planned ones. */
    public synchronized int process() {
        return processes;
    }

    // ---- crashes and power losses

    /** Crashes the process. Its open files and locks are lost, but its writes are not. Faults planned with {@link #failAfter} are cancelled. */
    public synchronized void crash() {
        processes++;
        openFiles = 0;
        locks.clear();
        faults.processEnded();
    }

    /** Crashes the machine, which loses a random part of the unflushed changes. The cost is proportional to those changes. */
    public synchronized void losePower() {
        crash();
        tree.losePower(random);
    }

    /**
     * Plans a crash in the {@code operations}th mutating operation from now. A write is then done in part, any other operation is done or
     * not at random, and that operation and all later ones of the process fail. With {@code powerLoss}, the machine loses power too.
     *
     * <p>The caller must ignore everything that the process does after the crash, even in the call in progress, which may appear to
     * succeed. {@link #onDeath} and {@link #process} reveal the crash. A count of 0 cancels the plan, as do {@link #crash} and
     * {@link #clearFaults}.
     */
    public synchronized void crashAfter(int operations, boolean powerLoss) {
        faults.crashAfter(operations);
        crashWithPowerLoss = powerLoss;
    }

    /** Returns whether a crash planned with {@link #crashAfter} is still pending. */
    public synchronized boolean crashPlanned() {
        return faults.crashPlanned();
    }

    /** Returns whether the last planned crash includes a power loss. */
    public synchronized boolean diedOfPowerLoss() {
        return crashWithPowerLoss;
    }

    /** Sets the listener for planned crashes. It is called inside the failing operation, so it must only record the event. */
    public synchronized void onDeath(Runnable listener) {
        deathListener = listener;
    }

    /** Returns the visible contents, for {@link #restore}. Files are copied on write. */
    public synchronized Snapshot snapshot() {
        return new Snapshot(tree.copy());
    }

    /** Crashes the process, and replaces the contents with those of the snapshot, all of them durable. */
    public synchronized void restore(Snapshot snapshot) {
        crash();
        tree.replaceWith(snapshot.root);
    }

    /** Returns an independent file system with the same names and contents, all of them durable. */
    public synchronized SimFs copy(long seed) {
        SimFs copy = new SimFs(seed);
        copy.restore(snapshot());
        copy.processes = 0;
        return copy;
    }

    // ---- faults

    /** Makes the {@code count}th operation of this kind from now fail with an I/O error, once. */
    public synchronized void failAfter(Operation operation, int count) {
        faults.failAfter(operation, count);
    }

    /** Makes a random one in {@code operations} operations of this kind fail with an I/O error, until {@link #clearFaults}. 0 disables this. */
    public synchronized void failOneIn(Operation operation, int operations) {
        faults.failOneIn(operation, operations);
    }

    /** Sets the message of injected errors. The default is "Input/output error". */
    public synchronized void failWith(String message) {
        faults.failWith(message);
    }

    /** Makes the next injected fault throw this error instead, once. */
    public synchronized void failWithError(Error error) {
        faults.failWithError(error);
    }

    /** Makes every operation that needs a descriptor fail with EMFILE while this many files are open. */
    public synchronized void setOpenFilesMax(int files) {
        openFilesMax = files;
    }

    /** Cancels all faults, including a crash planned with {@link #crashAfter}. */
    public synchronized void clearFaults() {
        faults.clear();
    }

    /** Sets the total size of all files at which the disk is full. */
    public synchronized void setCapacityBytes(long bytes) {
        capacityBytes = bytes;
    }

    /** Sets the number of files at which no file or directory can be created, as on a disk without free inodes. */
    public synchronized void setFilesMax(int files) {
        filesMax = files;
    }

    /** Sets whether some writes accept only a part of their bytes. */
    public synchronized void allowShortWrites(boolean allow) {
        shortWrites = allow;
    }

    public synchronized void flipBit(Path file, long bit) {
        existing(file).flip(bit);
    }

    /** Makes every read that touches these bytes fail with an I/O error, in all processes, until they are truncated or the file is replaced. */
    public synchronized void failReads(Path file, int from, int until) {
        existing(file).unreadable.set(from, until);
    }

    /** Durably deletes a file. Those who have it open can still read it. */
    public synchronized void remove(Path path) {
        SimFolder folder = Objects.requireNonNull(tree.parent(path));
        tree.remove(folder, path);
        tree.force(folder);
    }

    /** Durably truncates a file. */
    public synchronized void cut(Path path, long size) {
        SimFile file = existing(path);
        tree.addUsedBytes(file, Math.min(0, size - file.size()));
        file.truncate((int) size);
        file.force();
    }

    /** Durably replaces a file's contents, and creates the file if it is missing. */
    public synchronized void put(Path path, byte[] contents) {
        SimFile file = new SimFile();
        file.write(ByteBuffer.wrap(contents), contents.length, 0);
        file.force();
        tree.put(path, file);
    }

    // ---- inspection

    public synchronized byte[] contents(Path file) {
        return existing(file).contents();
    }

    /** Returns the position of the first byte that {@link #failReads} affects, or -1. */
    public synchronized int firstUnreadable(Path file) {
        return existing(file).unreadable.nextSetBit(0);
    }

    /** Returns every file with its contents. */
    public synchronized Map<Path, byte[]> files() {
        Map<Path, byte[]> all = new TreeMap<>();
        tree.files().forEach((path, file) -> all.put(path, file.contents()));
        return all;
    }

    /** Returns the total size of all files. */
    public synchronized long usedBytes() {
        return tree.usedBytes();
    }

    public synchronized int openFiles() {
        return openFiles;
    }

    private SimFile existing(Path path) {
        if (tree.find(path) instanceof SimFile file) {
            return file;
        }
        throw new IllegalArgumentException("no file " + path);
    }

    // ---- FileStore

    @Override
    public synchronized StoreFile open(Path path, Mode mode) throws IOException {
        requireDescriptor(path);
        faults.check(Operation.OPEN, path, random);
        SimNode node = tree.find(path);
        if (node != null && mode == Mode.CREATE) {
            throw new FileAlreadyExistsException(path.toString());
        }
        if (node instanceof SimFolder) {
            throw new IOException(path + ": Is a directory");
        }
        SimFile file = (SimFile) node;
        if (file == null) {
            if (mode == Mode.READ || mode == Mode.WRITE) {
                throw new NoSuchFileException(path.toString());
            }
            SimFolder folder = requireParent(path);
            requireInode(path);
            SimFile created = new SimFile();
            change(() -> tree.add(folder, path, created));
            file = created;
        } else if (mode == Mode.REPLACE && file.size() > 0) {
            truncate(file, 0);
        }
        openFiles++;
        return new SimHandle(this, path, file, mode != Mode.READ, processes);
    }

    private void requireDescriptor(Path path) throws IOException {
        if (openFiles >= openFilesMax) {
            throw new IOException(path + ": Too many open files");
        }
    }

    private void requireInode(Path path) throws IOException {
        if (filesMax < Integer.MAX_VALUE && tree.files().size() >= filesMax) {
            throw new FileSystemException(path.toString(), null, "No space left on device");
        }
    }

    private SimFolder requireParent(Path path) throws IOException {
        SimFolder folder = tree.parent(path);
        if (folder == null) {
            throw new NoSuchFileException(String.valueOf(path.getParent()));
        }
        return folder;
    }

    @Override
    public synchronized boolean exists(Path path) {
        return tree.find(path) != null;
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        return tree.find(path) instanceof SimFolder;
    }

    @Override
    public synchronized List<String> list(Path directory) throws IOException {
        requireDescriptor(directory);
        SimNode node = tree.find(directory);
        if (node instanceof SimFolder folder) {
            return List.copyOf(folder.names().keySet());
        }
        throw node == null
                ? new NoSuchFileException(directory.toString())
                : new NotDirectoryException(directory.toString());
    }

    @Override
    public synchronized void createDirectories(Path directory) throws IOException {
        if (tree.find(directory) != null) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            createDirectories(parent);
        }
        SimFolder folder = requireParent(directory);
        requireInode(directory);
        change(() -> tree.add(folder, directory, new SimFolder()));
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        faults.check(Operation.RENAME, from, random);
        SimFolder folder = requireParent(from);
        if (folder != tree.parent(to)) {
            throw new IOException(from + " and " + to + " are not in one directory");
        }
        if (tree.find(from) == null) {
            throw new NoSuchFileException(from.toString());
        }
        if (tree.find(to) instanceof SimFolder taken && !taken.names().isEmpty()) {
            throw new DirectoryNotEmptyException(to.toString());
        }
        change(() -> tree.rename(folder, from, to));
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        faults.check(Operation.DELETE, path, random);
        SimNode node = tree.find(path);
        if (node == null) {
            return;
        }
        if (node instanceof SimFolder folder && !folder.names().isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        SimFolder parent = requireParent(path);
        change(() -> tree.remove(parent, path));
    }

    @Override
    public synchronized void forceDirectory(Path directory) throws IOException {
        requireDescriptor(directory);
        faults.check(Operation.FORCE_DIRECTORY, directory, random);
        if (tree.find(directory) instanceof SimFolder folder) {
            change(() -> tree.force(folder));
        } else {
            throw new NoSuchFileException(directory.toString());
        }
    }

    @Override
    public synchronized Closeable lock(Path file) throws IOException {
        if (!locks.add(file)) {
            throw new LockedException(file, "1");
        }
        int process = processes;
        return () -> {
            synchronized (this) {
                if (process == processes) {
                    locks.remove(file);
                }
            }
        };
    }

    @Override
    public synchronized long freeBytes(Path directory) {
        return Math.max(0, capacityBytes - tree.usedBytes());
    }

    // ---- called by open files, which hold the lock

    private interface Mutation {
        void run();
    }

    private void change(Mutation mutation) throws IOException {
        if (faults.crashesNow()) {
            if (random.nextBoolean()) {
                mutation.run();
            }
            throw crashNow();
        }
        mutation.run();
    }

    private IOException crashNow() {
        if (crashWithPowerLoss) {
            losePower();
        } else {
            crash();
        }
        deathListener.run();
        return new IOException("the process died");
    }

    long write(Path path, SimFile file, ByteBuffer[] buffers, int first, int count, long at) throws IOException {
        faults.check(Operation.WRITE, path, random);
        long requested = 0;
        for (int i = first; i < first + count; i++) {
            requested += buffers[i].remaining();
        }
        long room = capacityBytes == Long.MAX_VALUE ? requested : roomFor(file, at, requested);
        if (room == 0 && requested > 0) {
            throw new IOException("No space left on device");
        }
        if (shortWrites && room > 1 && random.nextInt(3) == 0) {
            room = 1 + random.nextInt((int) room);
        }
        if (faults.crashesNow()) {
            put(file, buffers, first, random.nextInt((int) room + 1), at);
            throw crashNow();
        }
        put(file, buffers, first, room, at);
        if (random.nextInt(4) == 0) {
            file.writeBack(random, 3);
        }
        return room;
    }

    private long roomFor(SimFile file, long at, long requested) {
        long within = Math.max(0, Math.min(requested, file.size() - at)); // overwriting needs no room
        return Math.min(requested, within + Math.max(0, capacityBytes - tree.usedBytes()));
    }

    private void put(SimFile file, ByteBuffer[] buffers, int first, long bytes, long at) {
        int before = file.size();
        long left = bytes;
        long position = at;
        for (int i = first; left > 0; i++) {
            int length = (int) Math.min(left, buffers[i].remaining());
            file.write(buffers[i], length, (int) position);
            position += length;
            left -= length;
        }
        tree.markDirty(file);
        tree.addUsedBytes(file, file.size() - before);
    }

    int read(Path path, SimFile file, ByteBuffer into, long at) throws IOException {
        faults.check(Operation.READ, path, random);
        int bad = at < file.size() ? file.unreadable.nextSetBit((int) at) : -1;
        if (bad >= 0 && bad < at + into.remaining()) {
            throw new IOException("Input/output error");
        }
        return file.read(into, at);
    }

    void force(Path path, SimFile file) throws IOException {
        try {
            faults.check(Operation.FORCE, path, random);
        } catch (IOException e) {
            file.failForce(random);
            throw e;
        }
        change(file::force);
    }

    void truncate(SimFile file, long size) throws IOException {
        change(() -> {
            tree.addUsedBytes(file, Math.min(0, size - file.size()));
            file.truncate((int) size);
            tree.markDirty(file);
        });
    }

    void closed() {
        openFiles--;
    }
}
