// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.LogId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes groups to the journal's files, and rotates the files. A file is current until it is full. It is then reclaimed: once its logs have
 * flushed their segments, it becomes a spare file and is written again from its beginning.
 *
 * <p><i>Thread-safe.</i>
 */
final class JournalWriter {
    private static final Logger LOG = LoggerFactory.getLogger(JournalWriter.class);

    /** Reclaiming is retried after this many groups have found no room, because a log's flush may have failed in the previous attempt. */
    private static final int DECLINED_BETWEEN_RETRIES = 1024;

    /** Full files are kept until they have this much for each of their logs, because freeing them costs one flush per log. */
    private static final long KEPT_BYTES_PER_LOG = 1 << 20;

    /** A file with few logs is full at this size, plus what is kept for each log. */
    private static final long MIN_FILE_BYTES = 8 << 20;

    /** A third or later file is created, and zeros are written, only while the disk has room for this many times as much. */
    private static final int ROOM_IN_FILES = 64;

    private final JournalFolder folder;
    private final UUID directoryId;
    private final JournalSettings settings;
    private final IoPool ioPool;
    private final Journal.Logs logs;
    private final WriteBehindBudget writeBehind;
    private volatile boolean usable; // volatile: read by every log; false until recovery ends, and after a failure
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

    /** Whether a batch was written since the current file was last retired for {@link #erase}. */
    private boolean hasNewBatches; // guarded by writing

    /** The groups below this sequence wait to be erased; 0 if none does. */
    private long erasingBelow; // guarded by writing

    JournalWriter(
            JournalFolder folder,
            UUID directoryId,
            JournalSettings settings,
            IoPool ioPool,
            Journal.Logs logs,
            WriteBehindBudget writeBehind) {
        this.folder = folder;
        this.directoryId = directoryId;
        this.settings = settings;
        this.ioPool = ioPool;
        this.logs = logs;
        this.writeBehind = writeBehind;
    }

    boolean isUsable() {
        return usable;
    }

    void setUsable(boolean value) {
        usable = value;
    }

    /** Writes and flushes a group of batches. Returns false if there is no room for it. */
    boolean append(List<GroupFormat.Entry> entries, List<ByteBuffer> batches) throws IOException {
        writing.lock();
        try {
            hasNewBatches = true;
            return writeGroup(entries, batches, false);
        } finally {
            writing.unlock();
        }
    }

    /** Returns the logs that have batches in the journal, each with an offset above the base offset of its last batch. */
    Map<LogId, Long> logEnds() {
        Map<LogId, Long> ends = new TreeMap<>();
        writing.lock();
        try {
            all.forEach(file -> file.addEndsTo(ends));
        } finally {
            writing.unlock();
        }
        return ends;
    }

    /** Writes and flushes one group. Returns false if there is no room for it. */
    private boolean writeGroup(List<GroupFormat.Entry> entries, List<ByteBuffer> batches, boolean mustHaveRoom)
            throws IOException {
        if (!usable) {
            throw new LogException(Kind.IO, folder.path() + ": an earlier flush has failed");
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
        // On a nearly full disk, zeros would take the space that deletions need.
        boolean fills = file.wantsZeros(bytes) && folder.freeBytes() / ROOM_IN_FILES >= JournalFile.GROWTH_BYTES;
        file.write(header, batches, bytes, fills && !batches.isEmpty() ? fullBytes(file) : 0);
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
        boolean fits = active != null && active.hasRoom(bytes, fullBytes(active));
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
            next = folder.create(all.size());
            all.add(next);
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

    private long fullBytes(JournalFile file) {
        return Math.min(settings.fileBytes(), MIN_FILE_BYTES + file.logCount() * KEPT_BYTES_PER_LOG);
    }

    private boolean mayGrowTo(int count) throws IOException {
        return count <= 2 || (count <= settings.files() && folder.freeBytes() / ROOM_IN_FILES >= settings.fileBytes());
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

    /** See {@link Journal#erase}. */
    void erase() throws LogException {
        writing.lock();
        try {
            if (!usable) {
                return;
            }
            // The empty group raises the floor, so that recovery misses none of the erased groups.
            if (erasingBelow > 0 && floor(erasingBelow) >= erasingBelow && writeGroup(List.of(), List.of(), false)) {
                for (JournalFile file : all) {
                    file.eraseBelow(erasingBelow);
                }
                erasingBelow = 0;
            }
            if (erasingBelow == 0 && hasNewBatches) {
                hasNewBatches = false;
                erasingBelow = lastSequence + 1;
                if (current != null) {
                    full.add(current);
                    current = null;
                }
            }
            if (!reclaiming && floor(erasingBelow) < erasingBelow) {
                startReclaiming();
            }
        } catch (IOException e) {
            throw offline(e instanceof JournalFlushException flush ? flush.failure : e);
        } finally {
            writing.unlock();
        }
    }

    /** See {@link Journal#truncate}. */
    void truncate(LogId id, long offset) throws LogException {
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

    /** Disables the journal after a failure, takes the directory offline, and returns the cause. */
    LogException offline(IOException e) {
        LogException cause = LogException.of(folder.path() + ": writing", e);
        usable = false;
        logs.goOffline(cause);
        return cause;
    }

    void close() throws IOException {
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
