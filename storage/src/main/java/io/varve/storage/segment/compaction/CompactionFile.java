// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import io.varve.storage.segment.LogState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code compaction}, which stores a log's {@link CompactionMark}. The empty file {@code compacted} is created after it,
 * and reveals its loss (H11). A log with neither file has never been compacted.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CompactionFile {
    public static final String NAME = "compaction";
    public static final String MARKER = "compacted";

    private static final Logger LOG = LoggerFactory.getLogger(CompactionFile.class);
    private static final long MAGIC = 0x5652_5643_4f4d_5031L; // VRVCOMP1

    final TombstoneSearch tombstones = new TombstoneSearch();

    private final LogState state;
    private volatile CompactionMark mark = CompactionMark.NONE; // volatile: written under this, read by any thread

    public CompactionFile(LogState state) {
        this.state = state;
    }

    /** Computes the path on demand, because most logs have no such file. */
    private Path path() {
        return state.directory.resolve(NAME);
    }

    public static boolean isIntact(FileStore files, Path path) throws IOException {
        return SmallFile.readTolerantly(files, path, MAGIC).isPresent();
    }

    /** Returns the mark of a log that is not open. If its file is damaged or lost, any tombstone is assumed to be missing. */
    public static CompactionMark read(FileStore files, Path log) throws IOException {
        Path path = log.resolve(NAME);
        return SmallFile.readTolerantly(files, path, MAGIC)
                .map(CompactionMark::of)
                .orElse(CompactionMark.NONE.withHorizon(wasWritten(files, log) ? Long.MAX_VALUE : 0));
    }

    private static boolean wasWritten(FileStore files, Path log) throws IOException {
        return files.exists(log.resolve(NAME)) || files.exists(log.resolve(MARKER));
    }

    public CompactionMark mark() {
        return mark;
    }

    /** Loads the file after recovery. If it is damaged or lost, the next pass covers the whole log, and any tombstone is assumed to be missing. */
    public synchronized void load() throws IOException {
        FileStore files = state.home.files();
        Path path = path();
        if (!wasWritten(files, state.directory)) {
            mark = CompactionMark.NONE;
            return;
        }
        createMarker(); // Releases before 0.6.0 wrote none.
        Optional<ByteBuffer> content = SmallFile.readTolerantly(files, path, MAGIC);
        if (content.isPresent()) {
            mark = CompactionMark.of(content.get());
            if (state.health.damage() == null) { // H9: the log may have lost its end.
                truncateTo(state.offsets.writtenEnd());
            }
        } else {
            mark = CompactionMark.NONE.withHorizon(state.offsets.writtenEnd());
            LOG.warn(
                    "log {}: {} is damaged or missing; a follower whose log ends below offset {} will be reset, and the"
                            + " next compaction pass covers the whole log",
                    state.id,
                    path,
                    state.offsets.writtenEnd());
        }
    }

    /** Durably records that tombstones below {@code horizon} may be missing. Call it before a log that lacks them becomes readable. */
    public synchronized void raiseHorizon(long horizon) throws IOException {
        if (horizon > mark.tombstoneHorizon()) {
            store(mark.withHorizon(horizon));
        }
    }

    /**
     * Durably records a finished pass. If the log was truncated or reset since {@code truncationStamp} was read, the pass's results are
     * obsolete; it then records nothing and returns false.
     */
    synchronized boolean recordPass(
            int truncationStamp, CompactionMark.Pass pass, long firstTombstone, long retentionMillis)
            throws IOException {
        if (truncationStamp != state.offsets.truncationStamp()) {
            return false;
        }
        store(mark.after(pass, firstTombstone, retentionMillis));
        return true;
    }

    /** Lowers the mark before the log is truncated to {@code endOffset}, so that later records never count as compacted, even after a crash. */
    public synchronized void truncateTo(long endOffset) throws IOException {
        CompactionMark truncated = mark.truncatedTo(endOffset);
        if (truncated != mark) {
            store(truncated);
        }
    }

    /** H11: writes a deleted file again, because the next start would have to assume the worst. Only the log's I/O task calls it. */
    public synchronized void restoreIfMissing() {
        try {
            if (state.health.isUsable() && isMissing()) {
                LOG.warn("log {}: {} is missing; writing it again", state.id, path());
                store(mark);
            }
        } catch (IOException e) {
            LOG.warn("log {}: could not restore {}: {}", state.id, path(), e.toString());
        }
    }

    /** Returns whether the log has a mark, but its file has been deleted. */
    public boolean isMissing() throws IOException {
        return !mark.equals(CompactionMark.NONE) && !state.home.files().exists(path());
    }

    /** Clears the mark after a reset has deleted the log's files. */
    public synchronized void clear() {
        mark = CompactionMark.NONE;
    }

    private void store(CompactionMark next) throws IOException {
        SmallFile.replace(state.home.files(), path(), MAGIC, next.bytes());
        mark = next;
        createMarker();
    }

    /** A failure does not stop the log, because the marker is only a safeguard. The next pass or start tries again. */
    private void createMarker() {
        FileStore files = state.home.files();
        Path marker = state.directory.resolve(MARKER);
        try {
            if (!files.exists(marker)) {
                files.open(marker, FileStore.Mode.CREATE).close();
                files.forceDirectory(state.directory);
            }
        } catch (IOException e) {
            LOG.warn("log {}: could not create {}: {}", state.id, marker, e.toString());
        }
    }
}
