// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.record.BatchHeader;
import io.varve.storage.Chunk;
import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the batches of many logs durable with one write and one flush. A log writes the same batches to its own file, usually later and in larger
 * pieces ({@link WriteBehindBudget}), and flushes that file before a file of the journal is reused. After a crash or a power loss, recovery restores
 * from the journal what a log's own file lacks.
 *
 * <p>Rules:
 *
 * <ul>
 *   <li>A flush of a log's own file covers everything before it; so what only the journal has is a run of batches up to the log's end.
 *   <li>What is cut off a log is cut here first ({@link #cut}), or a later recovery would bring it back.
 *   <li>Opening a directory ends with every log flushed and the journal empty.
 *   <li>Whatever is in the way (no file is free, the disk is full), the log flushes its own file instead: nothing ever waits for the journal.
 * </ul>
 *
 * <p><i>thread-safe</i>
 */
public final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    private static final String SUFFIX = ".journal";
    /** Groups that find no room before the logs of full files are flushed once more: some of them may have failed the last time. */
    private static final int DECLINED_BETWEEN_RETRIES = 1024;

    /** Full files are kept until they have this much for each of their logs, because freeing them costs one flush per log. */
    private static final long KEPT_BYTES_PER_LOG = 1 << 20;

    /** A file with few logs is full at this size, plus what is kept for each log. */
    private static final long MIN_FILE_BYTES = 8 << 20;

    /** Such a group gains even with few logs: the journal overwrites blocks, so its flush has no file size or allocation to commit. */
    private static final long SMALL_GROUP_BYTES = 16 << 10;

    /** The gain begins when a file is reused, so a directory that is hardly written to creates none for small groups. */
    private static final long SMALL_GROUPS_FROM_BATCHES = 10_000;

    /** A third or later file is created only while the disk has room for this many. */
    private static final int ROOM_IN_FILES = 64;

    /** What became of a turn. */
    public enum Outcome {
        DURABLE,
        /** Nothing was done: the log flushes its own file. */
        DECLINED,
        /** The journal's flush failed, and the directory is offline (P36). */
        FAILED
    }

    /** A group of one log that waits to be durable. */
    public interface FlushRequest {
        LogId id();

        /** In order, each retained until {@link #ended}. */
        List<Chunk> chunks();

        /** Called once, on an I/O thread. */
        void onComplete(Outcome outcome, @Nullable LogException cause);
    }

    /** What the journal needs of its directory. */
    public interface Logs {
        /** Flushes the log's own file, if it was not flushed to {@code endOffset}; completes at once if it was, or if there is no such log. */
        CompletableFuture<Void> flush(LogId id, long endOffset);

        void goOffline(LogException cause);
    }

    private final FileStore files;
    private final Path directory;
    private final UUID directoryId;
    private final JournalSettings settings;
    private final IoPool ioPool;
    private final Logs logs;
    private final ActiveLogs activeLogs = new ActiveLogs();
    private final WriteBehindBudget writeBehind;
    private final JournalQueue queue;
    private volatile boolean usable; // volatile: set once open, and off again by a failure, read by every log
    private final ReentrantLock writing = new ReentrantLock();
    private final List<JournalFile> all = new ArrayList<>(); // guarded by writing
    /** Full, and needed by some log; oldest first. */
    private final ArrayDeque<JournalFile> full = new ArrayDeque<>(); // guarded by writing

    private final ArrayDeque<JournalFile> spare = new ArrayDeque<>(); // guarded by writing
    private @Nullable JournalFile current; // guarded by writing
    private int declined; // guarded by writing
    private boolean reclaiming; // guarded by writing
    private long lastSequence; // guarded by writing; also of one that was given up
    private long flushedSequence; // guarded by writing
    /** What the last group that was flushed says is needed: a file with older groups may be used again only when this lies behind them. */
    private long flushedFloor; // guarded by writing

    private @Nullable JournalFile lastWritten; // guarded by writing
    private @Nullable JournalScan openingScan;

    private Journal(
            FileStore files, Path directory, UUID directoryId, JournalSettings settings, IoPool ioPool, Logs logs) {
        this.files = files;
        this.directory = directory;
        this.directoryId = directoryId;
        this.settings = settings;
        this.ioPool = ioPool;
        this.logs = logs;
        writeBehind = new WriteBehindBudget(files, directory, settings.writeBehindBytes());
        queue = new JournalQueue(ioPool, this::commit);
    }

    /** Reads what is there; it stays until {@link #begin}. */
    public static Journal open(
            FileStore files, Path directory, UUID directoryId, JournalSettings settings, IoPool ioPool, Logs logs)
            throws IOException {
        Journal journal = new Journal(files, directory, directoryId, settings, ioPool, logs);
        journal.writeBehind.releaseDiskSpace();
        JournalScan scan = new JournalScan(files, directoryId);
        scan.read(journal.paths());
        journal.openingScan = scan;
        return journal;
    }

    private List<Path> paths() throws IOException {
        List<Path> paths = new ArrayList<>();
        if (files.exists(directory)) {
            for (String name : files.list(directory)) {
                if (name.endsWith(SUFFIX)) {
                    paths.add(directory.resolve(name));
                }
            }
        }
        return paths;
    }

    /** The batches that the journal had of a log when it was opened, in order; empty after {@link #begin}. */
    public List<JournaledBatch> recoveredBatches(LogId id) {
        JournalScan scan = openingScan;
        return scan == null ? List.of() : scan.of(id);
    }

    /** Whether a part of the journal was lost, as it was found. */
    public boolean isDamaged() {
        JournalScan scan = openingScan;
        return scan != null && scan.damaged();
    }

    /** If the directory was closed with every log flushed, what is in the journal is history. */
    public void discardScanIf(boolean closedCleanly) {
        openingScan = closedCleanly ? null : openingScan;
    }

    /**
     * Begins to take turns, after durably forgetting what was found, at once for who looks after a crash. Every log has it in its own files by now; if
     * one could not take it because it is damaged, the files are set aside as {@code journal.damaged}, in the place of older ones.
     */
    public void start(boolean setAside) throws IOException {
        boolean keep = setAside && openingScan != null;
        openingScan = null;
        Path aside = directory.resolveSibling(keep ? "journal.damaged" : "journal.old");
        if (files.exists(directory)) {
            delete(aside);
            files.rename(directory, aside);
            forceParent();
        }
        delete(directory.resolveSibling("journal.old"));
        usable = settings.fromLogs() != JournalSettings.NEVER;
    }

    private void delete(Path folder) throws IOException {
        if (files.exists(folder)) {
            for (String name : files.list(folder)) {
                files.delete(folder.resolve(name));
            }
            files.delete(folder);
            forceParent();
        }
    }

    private void forceParent() throws IOException {
        Path parent = directory.getParent();
        if (parent != null) {
            files.forceDirectory(parent);
        }
    }

    public ActiveLogs activeLogs() {
        return activeLogs;
    }

    public WriteBehindBudget writeBehind() {
        return writeBehind;
    }

    /** Returns whether a group of this size is cheaper to flush here than in its log's own file. */
    public boolean wants(long groupBytes) {
        return usable
                && groupBytes <= settings.maxGroupBytes()
                && (activeLogs.count() >= settings.fromLogs()
                        || (groupBytes <= SMALL_GROUP_BYTES && activeLogs.batches() >= SMALL_GROUPS_FROM_BATCHES));
    }

    /** Returns whether a segment of this size may be written behind the journal. */
    public boolean defersWritesTo(long segmentBytes) {
        return segmentBytes >= settings.writeBehindFromBytes() && wants(0);
    }

    /** Frees the reserved disk space, and has all logs write their deferred batches into it (P36). */
    public void useReserve() {
        if (writeBehind.releaseDiskSpace()) {
            Map<LogId, Long> ends = new TreeMap<>();
            writing.lock();
            try {
                all.forEach(file -> file.addEndsTo(ends));
            } finally {
                writing.unlock();
            }
            ends.forEach((id, end) -> {
                var unused = logs.flush(id, end); // A log reports its own failure.
            });
        }
    }

    /** Queues a turn without blocking. The turn may end on another thread before this returns. */
    public void submit(FlushRequest request) {
        queue.add(request);
    }

    private void commit(List<FlushRequest> requests) {
        Outcome outcome = Outcome.FAILED;
        LogException cause = null;
        try {
            outcome = write(requests);
        } catch (IOException e) {
            cause = offline(e);
        } catch (Throwable e) { // whatever it is: logs that stood still in silence would be worse
            cause = offline(new IOException(e.toString(), e));
        }
        for (FlushRequest request : requests) {
            complete(request, outcome, cause);
        }
    }

    /** One log that fails must not strand the others. */
    private static void complete(FlushRequest request, Outcome outcome, @Nullable LogException cause) {
        try {
            request.onComplete(outcome, cause);
        } catch (Throwable e) {
            LOG.error("log {}: the completion of its journal write failed", request.id(), e);
        }
    }

    private Outcome write(List<FlushRequest> requests) throws IOException {
        List<GroupFormat.Entry> entries = new ArrayList<>();
        List<ByteBuffer> buffers = new ArrayList<>();
        for (FlushRequest request : requests) {
            for (Chunk chunk : request.chunks()) {
                ByteBuffer batch = chunk.nioBuffer();
                int crc = BatchHeader.crc(batch, 0);
                entries.add(new GroupFormat.Entry(request.id(), chunk.sizeBytes(), chunk.baseOffset(), crc));
                buffers.add(batch);
            }
        }
        writing.lock();
        try {
            return writeGroup(entries, buffers, false) ? Outcome.DURABLE : Outcome.DECLINED;
        } finally {
            writing.unlock();
        }
    }

    /** Returns false if there is no room for it now. */
    private boolean writeGroup(List<GroupFormat.Entry> entries, List<ByteBuffer> batches, boolean mustHaveRoom)
            throws IOException {
        if (!usable) {
            throw new LogException(Kind.IO, directory + ": an earlier flush has failed");
        }
        long bytes = GroupFormat.ENTRIES_AT + (long) entries.size() * GroupFormat.ENTRY_BYTES;
        for (ByteBuffer batch : batches) {
            bytes += batch.remaining();
        }
        try {
            JournalFile file = fileFor(bytes, mustHaveRoom);
            if (file == null) {
                return false;
            }
            writeInto(file, entries, batches, bytes, floor(file.firstSequence()));
            return true;
        } catch (JournalFlushException e) {
            throw e.failure;
        } catch (IOException e) { // the next group does not know this one
            if (mustHaveRoom || LogException.of("journal", e).kind() != Kind.DISK_FULL) {
                throw e;
            }
            return false;
        }
    }

    private long floor(long ifNothingIsFull) {
        return full.isEmpty() ? ifNothingIsFull : full.element().firstSequence();
    }

    private void writeInto(
            JournalFile file, List<GroupFormat.Entry> entries, List<ByteBuffer> batches, long bytes, long floor)
            throws IOException {
        lastSequence++;
        ByteBuffer header = GroupFormat.header(directoryId, lastSequence, flushedSequence, floor, entries);
        for (GroupFormat.Entry entry : entries) {
            file.recordEntry(entry);
        }
        ByteBuffer[] group = new ByteBuffer[batches.size() + 1];
        group[0] = header;
        for (int i = 0; i < batches.size(); i++) {
            group[i + 1] = batches.get(i);
        }
        file.write(group);
        file.force();
        file.flushed(bytes);
        flushedSequence = lastSequence;
        flushedFloor = floor;
        lastWritten = file;
    }

    /**
     * Before a file is used again, a group that was flushed says that its old ones are not needed. Else, if the power went during the first write into
     * it, the last group left would ask for what was overwritten.
     */
    private void raiseFloor() throws IOException {
        long floor = floor(lastSequence + 1);
        JournalFile last = lastWritten;
        if (last != null && flushedFloor < floor) {
            writeInto(last, List.of(), List.of(), GroupFormat.ENTRIES_AT, floor);
        }
    }

    private @Nullable JournalFile fileFor(long bytes, boolean mustHaveRoom) throws IOException {
        JournalFile active = current;
        boolean fits = active != null
                && active.hasRoom(
                        bytes, Math.min(settings.fileBytes(), MIN_FILE_BYTES + active.logCount() * KEPT_BYTES_PER_LOG));
        if (active != null && fits && (mustHaveRoom || !active.isExtra())) {
            return active;
        }
        if (active != null && (!fits || !spare.isEmpty())) {
            current = null; // it is full; also when there is no other one yet
            full.add(active);
            active = null;
            declined = 0;
        }
        if (declined++ % DECLINED_BETWEEN_RETRIES == 0 && isReclaimDue()) {
            startReclaiming();
        }
        if (active != null) {
            return null; // an extra file, for cuts only
        }
        JournalFile next = spare.peek();
        if (next != null) {
            raiseFloor();
            spare.remove();
            next.extra(false);
        } else if (mustHaveRoom || mayGrowTo(all.size() + 1)) {
            boolean extra = !mayGrowTo(all.size() + 1);
            next = create();
            next.extra(extra);
        }
        if (next != null) {
            next.begin(lastSequence + 1);
            current = next;
            if (!writeBehind.isReserved()) {
                ioPool.execute(Step.WRITE, writeBehind::reserveDiskSpace);
            }
        }
        return next;
    }

    private JournalFile create() throws IOException {
        files.createDirectories(directory);
        if (all.isEmpty()) {
            forceParent();
        }
        JournalFile created = JournalFile.create(files, directory.resolve("%02d".formatted(all.size()) + SUFFIX));
        all.add(created);

        return created;
    }

    private boolean mayGrowTo(int count) throws IOException {
        return count <= 2
                || (count <= settings.files() && files.freeBytes(directory) / ROOM_IN_FILES >= settings.fileBytes());
    }

    /** At the latest, freeing begins when two files are left to write into. */
    private boolean isReclaimDue() throws IOException {
        return !reclaiming
                && !full.isEmpty()
                && (full.size() * settings.fileBytes() >= full.getLast().logCount() * KEPT_BYTES_PER_LOG
                        || !mayGrowTo(full.size() + 3));
    }

    private void startReclaiming() {
        reclaiming = true;
        int count = full.size();
        Map<LogId, Long> ends = new TreeMap<>(); // sorted, so that simulations are repeatable
        full.forEach(file -> file.addEndsTo(ends));
        JournalReclaimer reclaimer = new JournalReclaimer(logs, ends, failure -> onReclaimed(count, failure));
        // through the pool: this thread holds the lock, and a log's task may want it for a cut
        ioPool.execute(Step.FLUSH, reclaimer::startFlushes);
    }

    private void onReclaimed(int count, @Nullable Throwable failure) {
        writing.lock();
        try {
            reclaiming = false;
            if (failure != null) { // The batches of a failed log stay until it is reopened.
                LOG.warn("{} cannot be reused yet: {}", full.element().path(), failure.getMessage());
                return;
            }
            for (int i = 0; i < count; i++) { // in order: a cut stays as long as what it cuts
                spare.add(full.remove());
            }
            declined = 0;
        } finally {
            writing.unlock();
        }
    }

    /**
     * What the journal has of the log from {@code offset} on, the edge of a batch, is not the log's any more; durable when this returns. The log has
     * flushed its own file, or what the journal loses here would be lost with it.
     */
    public void truncate(LogId id, long offset) throws LogException {
        writing.lock();
        try {
            boolean any = false;
            for (JournalFile file : all) {
                any |= file.reaches(id, offset);
            }
            if (any) {
                writeGroup(List.of(GroupFormat.Entry.truncation(id, offset)), List.of(), true);
                for (JournalFile file : all) {
                    file.recordTruncation(id, offset);
                }
            }
        } catch (IOException e) {
            LogException cause =
                    LogException.of("journal: recording the truncation of log " + id + " at offset " + offset, e);
            if (cause.kind() != Kind.DISK_FULL) {
                offline(cause);
            }
            throw cause;
        } finally {
            writing.unlock();
        }
    }

    private LogException offline(IOException e) {
        LogException cause = LogException.of(directory + ": writing", e);
        usable = false;
        logs.goOffline(cause);
        return cause;
    }

    /** Nothing waits any more; every log is closed and has flushed its own file. */
    public void close() throws IOException {
        usable = false;
        writeBehind.close();
        writing.lock();
        try {
            for (JournalFile file : all) {
                file.close();
            }
        } finally {
            writing.unlock();
        }
    }
}
