// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.record.BatchHeader;
import io.varve.storage.Chunk;
import io.varve.storage.IoPool;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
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

    private final JournalFolder folder;
    private final JournalSettings settings;
    private final Logs logs;
    private final LongAdder batches = new LongAdder();
    private final WriteBehindBudget writeBehind;
    private final JournalWriter writer;
    private final JournalQueue queue;
    private @Nullable JournalScan openingScan;

    private Journal(
            FileStore files, Path directory, UUID directoryId, JournalSettings settings, IoPool ioPool, Logs logs) {
        folder = new JournalFolder(files, directory);
        this.settings = settings;
        this.logs = logs;
        writeBehind = new WriteBehindBudget(files, directory, settings.writeBehindBytes());
        writer = new JournalWriter(folder, directoryId, settings, ioPool, logs, writeBehind);
        queue = new JournalQueue(ioPool, this::commit);
    }

    /** Opens the journal and scans its files. Their batches are available to recovery until {@link #start}. */
    public static Journal open(
            FileStore files, Path directory, UUID directoryId, JournalSettings settings, IoPool ioPool, Logs logs)
            throws IOException {
        Journal journal = new Journal(files, directory, directoryId, settings, ioPool, logs);
        journal.writeBehind.releaseDiskSpace();
        JournalScan scan = new JournalScan(files, directoryId);
        scan.read(journal.folder.paths());
        journal.openingScan = scan;
        return journal;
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
        folder.discard(keep);
        writer.setUsable(settings.maxGroupBytes() > 0);
    }

    /** Returns the counter of the batches that must be flushed, here or in their segments. */
    public LongAdder batches() {
        return batches;
    }

    public WriteBehindBudget writeBehind() {
        return writeBehind;
    }

    /** Returns whether a group of this size is cheaper to flush here than in its log's own file. */
    public boolean wants(long groupBytes) {
        return writer.isUsable() && groupBytes <= settings.maxGroupBytes();
    }

    /** Returns whether writes to a segment of this size may be deferred while the journal has the batches. */
    public boolean defersWritesTo(long segmentBytes) {
        return segmentBytes >= settings.writeBehindFromBytes() && wants(0);
    }

    /** Frees the reserved disk space, and makes all logs write their deferred batches, which that space was reserved for (P36). */
    public void useReserve() {
        if (writeBehind.releaseDiskSpace()) {
            writer.logEnds().forEach((id, end) -> {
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
            cause = writer.offline(e);
        } catch (Throwable e) { // any failure must be reported, or the logs would stall silently
            cause = writer.offline(new IOException(e.toString(), e));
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
        return writer.append(entries, buffers) ? Outcome.DURABLE : Outcome.DECLINED;
    }

    /**
     * Durably cancels the log's batches in the journal from {@code offset} on, which must be a batch boundary. The log must have flushed
     * its segment, because the journal may otherwise have the only durable copy of those batches.
     */
    public void truncate(LogId id, long offset) throws LogException {
        writer.truncate(id, offset);
    }

    /**
     * Takes one step towards removing old batches from the files, which would otherwise keep deleted records until they are overwritten (H23). One
     * call has the logs flush what the journal has, and the next erases it. A batch is gone after four calls at most, unless its log cannot flush.
     */
    public void erase() throws LogException {
        writer.erase();
    }

    /** Deletes the files that {@link #start} has kept. */
    public void deleteKept() throws IOException {
        folder.deleteKept();
    }

    /** Closes the files. Every log must already be closed and flushed, so no request is pending. */
    public void close() throws IOException {
        writer.close();
    }
}
