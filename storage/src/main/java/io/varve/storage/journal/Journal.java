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
 * Makes the batches of many logs durable with one write and one flush. A log writes the same batches to its own segment, usually later and
 * in larger pieces ({@link WriteBehindBudget}), and flushes that segment before the journal file is reused. After a crash or a power loss,
 * recovery restores from the journal what a segment lacks.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A flush of a segment covers all earlier batches, so the batches that only the journal has are consecutive and end at the log's end.
 *   <li>A truncation is recorded here first ({@link #truncate}). Otherwise a later recovery would restore the truncated batches.
 *   <li>After the directory has been opened, every log is flushed and the journal is empty.
 *   <li>A log never waits for journal space. If no file is free or the disk is full, it flushes its own segment instead.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    private static final String SUFFIX = ".journal";
    /** Reclaiming is retried after this many groups have found no room, because a log's flush may have failed in the previous attempt. */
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

    /** The result of a {@link FlushRequest}. */
    public enum Outcome {
        DURABLE,
        /** The journal has no room and stored nothing, so the log must flush its own segment. */
        DECLINED,
        /** The journal's flush failed, and the directory is offline (P36). */
        FAILED
    }

    /** One log's group of batches that waits to be made durable. */
    public interface FlushRequest {
        LogId id();

        /** Returns the batches in offset order. They stay retained until {@link #onComplete}. */
        List<Chunk> chunks();

        /** Receives the result. It is called once, on an I/O thread. */
        void onComplete(Outcome outcome, @Nullable LogException cause);
    }

    /** The operations that the journal needs from its directory. */
    public interface Logs {
        /**
         * Flushes the log's segment. It completes at once if the segment is already flushed up to {@code endOffset}, or if the log does not
         * exist.
         */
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
    private volatile boolean usable; // volatile: read by every log; false until start(), and after a failure or close()
    private final ReentrantLock writing = new ReentrantLock();
    private final List<JournalFile> all = new ArrayList<>(); // guarded by writing
    /** The full files that some log still needs, oldest first. */
    private final ArrayDeque<JournalFile> full = new ArrayDeque<>(); // guarded by writing

    private final ArrayDeque<JournalFile> spare = new ArrayDeque<>(); // guarded by writing
    private @Nullable JournalFile current; // guarded by writing
    private int declined; // guarded by writing
    private boolean reclaiming; // guarded by writing
    private long lastSequence; // guarded by writing; includes groups whose write failed
    private long flushedSequence; // guarded by writing
    /** The floor in the last flushed group. A file may be reused only when all its groups are below this sequence. */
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

    /** Opens the journal and scans its files. Their batches are available to recovery until {@link #start}. */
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

    /** Returns the log's batches that the journal contained when it was opened, in offset order. The list is empty after {@link #start}. */
    public List<JournaledBatch> recoveredBatches(LogId id) {
        JournalScan scan = openingScan;
        return scan == null ? List.of() : scan.of(id);
    }

    /** Returns whether the scan at opening found that a part of the journal is lost. */
    public boolean isDamaged() {
        JournalScan scan = openingScan;
        return scan != null && scan.damaged();
    }

    /** Discards the scanned batches after a clean shutdown, because every log has then flushed them to its segments. */
    public void discardScanIf(boolean closedCleanly) {
        openingScan = closedCleanly ? null : openingScan;
    }

    /**
     * Discards the old journal files, atomically and durably, and starts to accept requests. Call it after recovery has copied their
     * batches to the segments.
     *
     * @param setAside true if a damaged log could not take its batches; the files are then kept as {@code journal.damaged}, replacing any
     *     older ones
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

    /** Frees the reserved disk space, and makes all logs write their deferred batches, which that space was reserved for (P36). */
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

    /** Queues a request without blocking. It may complete on another thread before this method returns. */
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
        } catch (Throwable e) { // any failure must be reported, or the logs would stall silently
            cause = offline(new IOException(e.toString(), e));
        }
        for (FlushRequest request : requests) {
            complete(request, outcome, cause);
        }
    }

    /** Completes a request. A failure in one log's callback must not keep the other requests from completing. */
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

    /** Writes and flushes one group. Returns false if there is no room for it. */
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
        } catch (IOException e) { // the next group's previous field skips this one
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
     * Flushes an empty group that raises the floor above the groups of a file that is about to be reused. Otherwise, after a power loss
     * during the first write to that file, the last surviving group would require groups that were overwritten.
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
            current = null; // even if no other file is available yet
            full.add(active);
            active = null;
            declined = 0;
        }
        if (declined++ % DECLINED_BETWEEN_RETRIES == 0 && isReclaimDue()) {
            startReclaiming();
        }
        if (active != null) {
            return null; // an extra file accepts only truncations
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

    /** Returns whether to reclaim the full files now. At the latest, that is when two files are left to write to. */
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
        // This runs on the pool, because this thread holds the lock, and a log's task may need it for a truncation.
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
            for (int i = 0; i < count; i++) { // oldest first, so that a truncation outlives the batches that it cancels
                spare.add(full.remove());
            }
            declined = 0;
        } finally {
            writing.unlock();
        }
    }

    /**
     * Durably cancels the log's batches in the journal from {@code offset} on, which must be a batch boundary. The log must have flushed
     * its segment, because the journal may otherwise have the only durable copy of those batches.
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

    /** Closes the files. Every log must already be closed and flushed, so no request is pending. */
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
