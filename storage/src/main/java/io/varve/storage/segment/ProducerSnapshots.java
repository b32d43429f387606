// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.ProducerSnapshot;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.IoAction;
import io.varve.storage.file.SmallFile;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code .producers} files of one log, each named by the end offset of the state that it contains. A damaged snapshot is ignored,
 * because an older one and a longer replay give the same state (P41). The exception is the snapshot at the log start offset, because the
 * batches before it have been deleted.
 *
 * <p>One snapshot is retained for each {@link io.varve.storage.LogSettings#snapshotIntervalBytes interval} of the log, so that the state
 * at any offset takes a short replay (H19).
 *
 * <p><i>Thread-safe.</i>
 */
public final class ProducerSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSnapshots.class);
    private static final long MAGIC = 0x5652_5650_524f_4431L; // VRVPROD1
    /** A larger snapshot would use up the ballast that the snapshots of other logs need too. */
    private static final int BALLAST_SHARE_BYTES = 64 << 10;

    public static final String IRREPLACEABLE = "the batches needed to rebuild it have been deleted";

    private final LogState state;
    private final FileStore files;
    /** The snapshots below this offset have been found far enough apart, and only compaction can move them closer. Guarded by this. */
    private long thinnedUpTo;

    private long compactedWhenThinned; // guarded by this

    ProducerSnapshots(LogState state) {
        this.state = state;
        files = state.home.files();
        thinnedUpTo = state.offsets.highWatermark();
        compactedWhenThinned = state.compaction.mark().compactedTo();
    }

    synchronized Optional<ProducerSnapshot> latest(long endOffset) throws IOException {
        List<Long> ends = ends();
        long highest = Math.min(endOffset, state.offsets.writtenEnd());
        for (int i = ends.size() - 1; i >= 0; i--) {
            long end = ends.get(i);
            if (end > highest) {
                continue;
            }
            Optional<ByteBuffer> content = SmallFile.readTolerantly(files, path(end), MAGIC);
            if (content.isPresent()) {
                return Optional.of(
                        new ProducerSnapshot(end, content.get().slice().asReadOnlyBuffer()));
            }
            LOG.warn("log {}: the producer snapshot at offset {} is damaged and is ignored", state.id, end);
        }
        return Optional.empty();
    }

    /** Returns the damage of the snapshot at the log start offset, or empty if that snapshot is intact or does not exist. */
    public synchronized Optional<Damage> damageAtStart() throws IOException {
        List<Long> ends = ends();
        long start = state.offsets.start();
        int atStart = newest(ends, start);
        if (start == 0 || atStart < 0 || isIntact(files, path(ends.get(atStart)))) {
            return Optional.empty();
        }
        return Optional.of(new Damage(start, path(ends.get(atStart)) + " cannot be read, and " + IRREPLACEABLE));
    }

    synchronized void write(long endOffset, ByteBuffer bytes) throws IOException {
        state.health.requireReadable(); // The directory of a closed log may be deleted, or belong to its replacement.
        if (!files.exists(state.directory)) { // a log that was reset has producer state before it has a record
            files.createDirectories(state.directory);
            files.forceDirectory(state.home.logsDirectory());
        }
        SmallFile.replaceOrDiscard(files, path(endOffset), MAGIC, bytes);
        deleteOld(endOffset);
    }

    synchronized void write(long endOffset, ByteBuffer bytes, boolean isForStart) throws LogException {
        try {
            // H15: in a log of one segment, no move to an existing snapshot frees the space for a new one.
            if (isForStart && bytes.remaining() <= BALLAST_SHARE_BYTES) {
                state.home.spendBallast(() -> write(endOffset, bytes));
            } else {
                write(endOffset, bytes);
            }
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": writing producer snapshot " + endOffset, e);
        }
    }

    /**
     * Deletes the obsolete snapshots. Of those that no truncation can remove, it keeps the newest, one for each interval, and the newest at
     * or below each log start offset that is possible after a crash. It also keeps the one just written, because the start may be about to
     * move there. Only a write may delete snapshots above the start, because it is a change of the log, as the moves of the start are.
     */
    private void deleteOld(long justWritten) throws IOException {
        deleteBelowStart();
        List<Long> ends = ends();
        int safe = newest(ends, safeEnd());
        long compacted = state.compaction.mark().compactedTo();
        // The neighbours of the last ones may have changed, or were kept only for a start that did not move.
        int from = compacted == compactedWhenThinned ? newest(ends, thinnedUpTo) - 2 : 0;
        long kept = state.offsets.start();
        for (int i = newest(ends, kept) + 1; i < safe; i++) {
            long end = ends.get(i);
            if (i < from || end == justWritten || isNeededBetween(kept, end, ends.get(i + 1))) {
                kept = end;
            } else {
                delete(end);
            }
        }
        thinnedUpTo = safe < 0 ? 0 : ends.get(safe);
        compactedWhenThinned = compacted;
    }

    /** Deletes the snapshots below the log start offset, except for the newest at or below each start that is possible after a crash. */
    synchronized void deleteBelowStart() throws IOException {
        if (!state.health.isReadable()) {
            return;
        }
        List<Long> ends = ends();
        int atStart = newest(ends, state.offsets.start());
        List<Integer> atStarts = state.offsets
                .possibleStarts()
                .mapToObj(start -> newest(ends, start))
                .toList();
        for (int i = 0; i < atStart; i++) {
            if (!atStarts.contains(i)) {
                delete(ends.get(i));
            }
        }
    }

    private boolean isNeededBetween(long before, long end, long after) {
        try {
            LogDistances distances = new LogDistances(state.segments());
            return distances.exceeds(before, after, state.settings().snapshotIntervalBytes(0))
                    && distances.exceeds(before, after, intervalAt(end));
        } catch (DamagedIndexException
                | IOException e) { // Keeping it is harmless, and the next reader repairs the index.
            return true;
        }
    }

    /** Returns the first offset above {@code fromOffset} at which a snapshot would shorten a gap of more than two intervals. */
    synchronized OptionalLong firstMissing(long fromOffset) throws IOException {
        List<Long> ends = ends();
        LogDistances distances = new LogDistances(state.segments());
        long safeEnd = safeEnd();
        long before = Math.max(fromOffset, state.offsets.start());
        try {
            for (int i = newest(ends, before); before < safeEnd; i++) {
                long after = i + 1 < ends.size() ? Math.min(safeEnd, ends.get(i + 1)) : safeEnd;
                if (distances.exceeds(before, after, 2 * state.settings().snapshotIntervalBytes(0))) {
                    long interval = i < 0 ? state.settings().snapshotIntervalBytes(0) : intervalAt(ends.get(i));
                    long offset = distances.offsetAfter(before, interval, after);
                    if (offset < after && distances.exceeds(before, after, 2 * interval)) {
                        return OptionalLong.of(offset);
                    }
                }
                before = after;
            }
        } catch (DamagedIndexException e) { // The scrub rebuilds the index, so its next pass gets further.
            LOG.warn("log {}: could not look for missing producer snapshots: {}", state.id, e.getMessage());
        }
        return OptionalLong.empty();
    }

    private long intervalAt(long end) throws IOException {
        try (StoreFile file = files.open(path(end), FileStore.Mode.READ)) {
            return state.settings().snapshotIntervalBytes(file.size());
        }
    }

    /** Returns the offset below which neither a truncation nor a crash removes records. */
    private long safeEnd() {
        return Math.min(state.offsets.highWatermark(), state.offsets.flushedEnd());
    }

    /** Returns the index of the last snapshot at or below {@code offset}, or -1. */
    private static int newest(List<Long> ends, long offset) {
        int found = -1;
        for (int i = 0; i < ends.size() && ends.get(i) <= offset; i++) {
            found = i;
        }
        return found;
    }

    /**
     * Deletes the snapshots and the files of aborted ranges that reach beyond {@code endOffset}. The deletion is durable, because a file that
     * reappeared would describe other records.
     */
    synchronized void deleteAbove(long endOffset) throws IOException {
        boolean any = false;
        for (String name : files.exists(state.directory) ? files.list(state.directory) : List.<String>of()) {
            long end = SegmentNames.offset(name, SegmentNames.PRODUCERS)
                    .orElse(SegmentNames.offset(name, SegmentNames.ABORTED).orElse(-1));
            if (end > endOffset) {
                files.delete(state.directory.resolve(name));
                any = true;
            }
        }
        if (any) {
            files.forceDirectory(state.directory);
        }
    }

    /**
     * Deletes the damaged snapshots, which would otherwise cause repeated warnings. The one at the log start offset is kept, because its
     * loss would otherwise go undetected.
     */
    public void deleteDamaged() throws IOException {
        for (long end : ends()) {
            deleteIfDamaged(end); // Appends wait behind a change that needs the lock, so it is taken for each file.
        }
    }

    private synchronized void deleteIfDamaged(long end) throws IOException {
        if (!isIntact(files, path(end))
                && files.exists(path(end))
                && end > damageAtStart().map(Damage::offset).orElse(-1L)) {
            LOG.warn(
                    "log {}: deleting the damaged producer snapshot at offset {}; the producer state can be"
                            + " rebuilt from an older snapshot and a longer replay",
                    state.id,
                    end);
            delete(end);
        }
    }

    public synchronized void deleteDamagedAtStart() throws IOException {
        if (state.health.isReadable() && damageAtStart().isPresent()) {
            List<Long> ends = ends();
            delete(ends.get(newest(ends, state.offsets.start())));
        }
    }

    public static boolean isIntact(FileStore files, Path path) throws IOException {
        return SmallFile.readTolerantly(files, path, MAGIC).isPresent();
    }

    /** Runs an action while no snapshot is read or written. */
    synchronized void withLock(IoAction action) throws IOException {
        action.run();
    }

    private void delete(long end) throws IOException {
        files.delete(path(end));
    }

    private Path path(long end) {
        return state.directory.resolve(SegmentNames.of(end, SegmentNames.PRODUCERS));
    }

    private List<Long> ends() throws IOException {
        return SegmentNames.offsets(files, state.directory, SegmentNames.PRODUCERS);
    }
}
