// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.recovery;

import io.varve.storage.Damage;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.file.TolerantFile;
import io.varve.storage.journal.JournaledBatch;
import io.varve.storage.segment.BatchScan;
import io.varve.storage.segment.Checkpoint;
import io.varve.storage.segment.DamageMark;
import io.varve.storage.segment.EpochChain;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.IndexBuilder;
import io.varve.storage.segment.LogHome;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.SegmentNames;
import io.varve.storage.segment.Segments;
import io.varve.storage.segment.repair.KeptFiles;
import io.varve.storage.segment.rewrite.SegmentRewrite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and recovers the files of one log. It distinguishes three zones (P33, P34):
 *
 * <ul>
 *   <li>Data below the recovery point was flushed. Invalid structure there is a hole (H1), unless it hides the end of the log. The contents are
 *       verified when they are read.
 *   <li>Data from the recovery point on may be torn. It is fully verified and truncated at the first invalid batch, unless that batch is
 *       below the high watermark, in which case it is damage.
 *   <li>Zeros at the end are space that was allocated but never written, and are truncated.
 * </ul>
 *
 * <p>The recovery point is the checkpointed one, or the base offset of the last segment if that is higher, because a roll flushes the old
 * segment before it creates the next. Only the last segment can therefore end in a torn batch, and an invalid batch in any other is damage.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class LogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    /**
     * The result of recovery. If it has damage, its segments must not be used.
     *
     * @param suspects the offsets that may be in holes
     */
    public record Recovered(
            Segments segments,
            EpochChain chain,
            long logStartOffset,
            long endOffset,
            long highWatermark,
            List<Long> suspects,
            @Nullable Damage damage) {
        public Recovered damagedBy(Damage found) {
            return new Recovered(Segments.NONE, chain, logStartOffset, endOffset, highWatermark, List.of(), found);
        }
    }

    private static final class DamagedLogException extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient Damage damage;
        private final boolean keepsPrefix;

        /** Reports that the log may have lost its end, but can continue with what is below its recovery point (H9). */
        DamagedLogException(long offset, String detail) {
            this(offset, detail, true);
        }

        DamagedLogException(long offset, String detail, boolean keepsPrefix) {
            super(detail);
            this.keepsPrefix = keepsPrefix;
            damage = new Damage(offset, detail);
        }
    }

    private final LogState state;
    private final List<Long> suspects = new ArrayList<>();
    private final boolean mayLoseEnd;
    private final LogId id;
    private final LogHome home;
    private final FileStore files;
    private final Path directory;
    private final LogSettings settings;
    private final @Nullable Checkpoint checkpoint;
    private final boolean rewrite;
    private @Nullable EpochChain chain;
    private boolean chainRebuilt;

    /**
     * @param checkpoint null if the checkpoint file was lost, in which case only the last segment may be torn
     * @param chain null if the epoch file was lost. It is then rebuilt from the batches, as is an empty chain of a log that has batches.
     * @param mayLoseEnd whether the controller knows that this replica may have lost records (H9)
     */
    public LogRecovery(
            LogState state, @Nullable Checkpoint checkpoint, @Nullable EpochChain chain, boolean mayLoseEnd) {
        this.state = state;
        this.mayLoseEnd = mayLoseEnd;
        id = state.id;
        home = state.home;
        this.files = home.files();
        this.rewrite = home.flushFailedBefore();
        directory = state.directory;
        settings = state.settings();
        this.checkpoint = checkpoint;
        this.chain = chain;
    }

    public Recovered recover() throws IOException {
        try {
            return recoverFiles();
        } catch (IOException e) {
            if (!state.isFaultOfItsFiles(e)) {
                throw e;
            }
            long logStart = checkpoint == null ? 0 : checkpoint.logStartOffset();
            Damage damage = new Damage(logStart, "its files cannot be used: " + e);
            LOG.error("log {}: {}", id, damage.detail());
            DamageMark.tryWrite(state, damage);
            return damagedBy(damage, logStart);
        }
    }

    private Recovered recoverFiles() throws IOException {
        if (checkpoint != null && checkpoint.isReset()) {
            return finishReset(checkpoint.logStartOffset());
        }
        if (mayLoseEnd && files.exists(directory)) {
            files.delete(directory.resolve(DamageMark.NAME));
        }
        Optional<Damage> mark = DamageMark.read(files, directory);
        if (mark.isPresent()) {
            LOG.error(
                    "log {}: was marked as damaged at offset {}: {}",
                    id,
                    mark.get().offset(),
                    mark.get().detail());
            return damagedBy(mark.get(), checkpoint == null ? 0 : checkpoint.logStartOffset());
        }
        if (files.exists(directory)) {
            SegmentRewrite.finishInterrupted(files, directory);
        }
        List<Long> bases = files.exists(directory) ? segmentBases() : new ArrayList<>();
        long logStart = checkpoint != null ? checkpoint.logStartOffset() : bases.isEmpty() ? 0 : bases.get(0);
        try {
            List<Segment> segments = new ArrayList<>();
            long end = openOrSeal(bases, logStart, segments);
            // A crash may have left the creation of the last segment, or the deletion of a later one, unflushed. A
            // deleted segment that reappeared would overlap the batches that are written from now on.
            if (!bases.isEmpty() && !home.closedCleanly()) {
                FlushFailedException.forceDirectory(files, directory);
            }
            long highWatermark = checkpoint == null ? logStart : Math.max(logStart, checkpoint.highWatermark());
            EpochChain known = chain == null ? EpochChain.EMPTY : chain;
            return new Recovered(
                    new Segments(segments),
                    known.truncatedTo(end),
                    logStart,
                    end,
                    Math.min(highWatermark, end),
                    suspects,
                    null);
        } catch (DamagedLogException e) {
            LOG.error(
                    "log {}: damaged at offset {}: {}; nothing was truncated",
                    id,
                    e.damage.offset(),
                    e.damage.detail());
            DamageMark.tryWrite(state, e.damage);
            return damagedBy(e.damage, logStart);
        }
    }

    private Recovered damagedBy(Damage damage, long logStart) {
        try {
            JournalSalvage.save(files, directory, home.journal().recoveredBatches(id));
        } catch (IOException e) {
            LOG.warn("log {}: could not copy its newest batches from the journal: {}", id, e.toString());
        }
        long end = Math.max(logStart, damage.offset());
        return new Recovered(
                Segments.NONE, chain == null ? EpochChain.EMPTY : chain, logStart, end, logStart, List.of(), damage);
    }

    private Recovered finishReset(long offset) throws IOException {
        LOG.info("log {}: its reset to offset {} was interrupted; removing its remaining files", id, offset);
        // H10: the checkpoint does not say whether the old log was to be kept.
        home.removeFiles(
                id, !SegmentNames.offsets(files, directory, SegmentNames.LOG).isEmpty());
        if (chain != null && !chain.entries().isEmpty()) {
            home.truncateEpochs(id, 0);
        }
        return new Recovered(Segments.NONE, EpochChain.EMPTY, offset, offset, offset, List.of(), null);
    }

    private List<Long> segmentBases() throws IOException {
        List<Long> bases = new ArrayList<>();
        for (String name : files.list(directory)) {
            OptionalLong base = SegmentNames.offset(name, SegmentNames.LOG);
            if (base.isPresent()) {
                bases.add(base.getAsLong());
            } else if (name.endsWith(SegmentNames.TEMPORARY)) {
                files.delete(directory.resolve(name));
            } else if (KeptFiles.isKept(name)) {
                state.kept.found();
            }
        }
        // Retention deleted these segments before a crash. Any of them can reappear, so the checkpointed log start
        // offset decides.
        while (checkpoint != null && bases.size() > 1 && bases.get(1) <= checkpoint.logStartOffset()) {
            new Segment(files, directory, bases.remove(0)).delete();
        }
        return bases;
    }

    /**
     * If damage hides the log's end, begins a new segment at the recovery point, so that the damage is a hole in a sealed one. After a clean
     * stop, that is the true end. Otherwise flushed batches may have followed, so it needs {@link #mayLoseEnd}.
     */
    private long openOrSeal(List<Long> bases, long logStart, List<Segment> segments)
            throws IOException, DamagedLogException {
        try {
            return open(bases, logStart, segments);
        } catch (DamagedLogException e) {
            if (!e.keepsPrefix || !(mayLoseEnd || home.closedCleanly()) || !files.exists(directory)) {
                throw e;
            }
            long end = checkpoint == null ? logStart : Math.max(checkpoint.recoveryPoint(), checkpoint.highWatermark());
            LOG.warn("log {}: {}; it continues with the offsets below its recovery point", id, e.getMessage());
            if (bases.isEmpty() || end > bases.get(bases.size() - 1)) {
                if (!bases.isEmpty()) {
                    copyTail(new Segment(files, directory, bases.get(bases.size() - 1)), end);
                }
                bases.add(end);
            } else {
                state.kept.moveAside(new Segment(files, directory, bases.get(bases.size() - 1)));
            }
            Segment last = new Segment(files, directory, bases.get(bases.size() - 1));
            last.index().delete();
            files.open(last.path(), FileStore.Mode.REPLACE).close();
            FlushFailedException.forceDirectory(files, directory);
            segments.clear();
            return open(bases, logStart, segments);
        }
    }

    private void copyTail(Segment segment, long endOffset) throws IOException {
        try {
            state.kept.copyTail(segment, endOffset);
        } catch (FlushFailedException e) {
            throw e; // P36
        } catch (IOException e) { // The batches stay in the segment, and a patch tries again.
            LOG.warn("log {}: could not copy the batches above its recovery point: {}", id, e.toString());
        }
    }

    private long open(List<Long> bases, long logStart, List<Segment> segments) throws IOException, DamagedLogException {
        long durableEnd = checkpoint == null ? logStart : checkpoint.recoveryPoint();
        if (bases.isEmpty()) {
            if (durableEnd > logStart) {
                throw new DamagedLogException(
                        logStart, "the log has no segment, but it was durable up to offset " + durableEnd);
            }
            for (JournaledBatch batch :
                    home.journal().recoveredBatches(id)) { // a segment's name is durable before its first batch
                if (batch.baseOffset() >= logStart) {
                    throw new DamagedLogException(
                            logStart, "the log has no segment, but the journal has offset " + batch.baseOffset());
                }
            }
            return logStart;
        }
        long lastBase = bases.get(bases.size() - 1);
        boolean chainLost = chain != null && chain.entries().isEmpty() && durableEnd > Math.min(logStart, bases.get(0));
        if (chain == null || chainLost) {
            chain = chainOfBatches(bases, logStart, Math.max(lastBase, durableEnd));
            chainRebuilt = true;
        }
        segments.addAll(new SealedSegments(state, suspects).open(bases, logStart));
        Segment last = openLast(lastBase, durableEnd, chain);
        segments.add(last);
        if (last.endOffset() < logStart) {
            // A truncation to the log start offset was interrupted, and no record above it remains.
            for (int i = segments.size() - 1; i >= 0; i--) {
                segments.get(i).delete();
                FlushFailedException.forceDirectory(files, directory);
            }
            segments.clear();
            return logStart;
        }
        return last.endOffset();
    }

    private Segment openLast(long base, long durableEnd, EpochChain known) throws IOException, DamagedLogException {
        Segment segment = new Segment(files, directory, base);
        long recoveryPoint = Math.max(base, durableEnd);
        try (TolerantFile stored = TolerantFile.open(files, segment.path());
                StoreFile file = openForWriting(segment, stored)) {
            long size = file.size();
            IndexBuilder builder = new IndexBuilder(segment, settings.indexIntervalBytes());
            HeaderWalk walk = builder.walkTo(stored, size, recoveryPoint);
            if (walk.problem() != null || walk.offset() != recoveryPoint) {
                String why = walk.problem() != null
                        ? walk.problem()
                        : walk.position() == size
                                ? "the file ends here"
                                : "a batch extends to offset " + walk.nextOffset();
                throw new DamagedLogException(
                        walk.offset(),
                        segment.path() + " at byte " + walk.position() + " of " + size + ": " + why
                                + "; the log was durable up to offset " + recoveryPoint);
            }
            DamagedLogException lastDurable = checkLastDurable(segment, stored, walk, known);
            try (BatchScan scan =
                    new BatchScan(stored, walk.position(), size, recoveryPoint, settings.maxBatchBytes(), known)) {
                while (scan.next()) {
                    builder.addBatch(scan.offset(), scan.position(), scan.batch(), scan.at());
                    scan.step();
                }
                if (lastDurable != null && scan.offset() == recoveryPoint) { // No later batch confirms its length.
                    throw lastDurable;
                }
                if (scan.problem() != null && stored.failure() != null) { // An I/O error is not a torn write.
                    throw new DamagedLogException(scan.offset(), segment.path() + ": " + stored.failure());
                }
                JournalReplay journal = new JournalReplay(
                        files, home.journal().recoveredBatches(id), settings.maxBatchBytes(), known, chainRebuilt);
                boolean replayed = journal.replay(file, scan.offset(), scan.position(), builder);
                chain = journal.chain();
                requireNoLoss(journal);
                if (replayed) {
                    LOG.info(
                            "log {}: recovered offsets {} to {} from the journal", id, scan.offset(), journal.offset());
                } else if (scan.problem() != null) {
                    truncateTornTail(segment, file, size, scan);
                }
                if (rewrite) {
                    rewrite(file, walk.position(), journal.position());
                }
                // The recovered data may be only in the page cache, and is about to count as flushed. The same holds
                // for the size that an interrupted truncation left: if it were lost, the next segment would overlap
                // this one.
                boolean proven = home.closedCleanly() && journal.offset() == recoveryPoint && scan.problem() == null;
                if (!proven || rewrite) {
                    FlushFailedException.force(file);
                }
                segment.publish(journal.offset(), journal.position(), builder.newestTimestamp());
            }
            return segment;
        }
    }

    private StoreFile openForWriting(Segment segment, TolerantFile stored) throws IOException, DamagedLogException {
        if (!stored.isOpen()) {
            throw new DamagedLogException(
                    segment.baseOffset(), segment.path() + " cannot be opened: " + stored.failure());
        }
        try {
            return files.open(segment.path(), FileStore.Mode.WRITE);
        } catch (IOException e) {
            if (state.isFaultOfItsFiles(e)) {
                throw new DamagedLogException(segment.baseOffset(), segment.path() + " cannot be written: " + e);
            }
            throw e;
        }
    }

    private void requireNoLoss(JournalReplay journal) throws DamagedLogException {
        String damage = journal.damage();
        if (damage == null && home.journal().isDamaged()) {
            damage = "part of the journal is lost, which may include flushed batches of this log";
        }
        if (damage != null) {
            throw new DamagedLogException(journal.offset(), damage);
        }
    }

    /** Fully verifies the last batch below the recovery point, because a corrupt length in it would make all later batches look torn. */
    private @Nullable DamagedLogException checkLastDurable(
            Segment segment, StoreFile file, HeaderWalk walk, EpochChain known) throws IOException {
        if (walk.previousPosition() < 0) {
            return null;
        }
        try (BatchScan scan = new BatchScan(
                file,
                walk.previousPosition(),
                walk.position(),
                walk.previousOffset(),
                settings.maxBatchBytes(),
                known)) {
            if (scan.next()) {
                return null;
            }
            suspects.add(scan.offset());
            return new DamagedLogException(
                    scan.offset(), segment.path() + " at byte " + scan.position() + ": " + scan.problem());
        }
    }

    /** Writes a range again to make its pages dirty, so that the next flush really writes them to disk. */
    private static void rewrite(StoreFile file, long from, long until) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(64 * 1024);
        for (long at = from; at < until; at += block.limit()) {
            block.clear().limit((int) Math.min(block.capacity(), until - at));
            file.read(block, at);
            file.writeFully(block.flip(), at);
        }
    }

    private void truncateTornTail(Segment segment, StoreFile file, long size, BatchScan scan)
            throws IOException, DamagedLogException {
        long highWatermark = checkpoint == null ? 0 : checkpoint.highWatermark();
        if (scan.offset() < highWatermark) {
            throw new DamagedLogException(
                    scan.offset(),
                    segment.path() + " at byte " + scan.position() + " of " + size + ": " + scan.problem()
                            + "; the high watermark was " + highWatermark);
        }
        if (scan.onlyZerosFollow()) {
            LOG.info("log {}: ends at offset {}; truncated {} zero bytes", id, scan.offset(), size - scan.position());
        } else {
            HeaderWalk rest = new HeaderWalk(file, scan.position(), size, scan.offset());
            while (rest.next()) {
                rest.step();
            }
            LOG.warn(
                    "log {}: truncated at offset {}, although batch headers continued to offset {}; removed"
                            + " bytes {} to {} of segment {}: {}",
                    id,
                    scan.offset(),
                    rest.offset(),
                    scan.position(),
                    size,
                    segment.baseOffset(),
                    scan.problem());
        }
        file.truncate(scan.position());
    }

    /**
     * Rebuilds the epoch chain from the batch headers. A decreasing epoch ends the chain above the recovery point. Below it, the chain is
     * unrecoverable (H10), as it is if an epoch may begin in a hole.
     */
    private EpochChain chainOfBatches(List<Long> bases, long logStart, long recoveryPoint)
            throws IOException, DamagedLogException {
        LOG.warn("log {}: rebuilding its leader epochs from its batches", id);
        EpochChain built = EpochChain.EMPTY;
        long next = logStart;
        for (long base : bases) {
            try (StoreFile file = TolerantFile.open(files, new Segment(files, directory, base).path())) {
                for (HeaderWalk walk = new HeaderWalk(file, 0, file.size(), base); walk.next(); walk.step()) {
                    int epoch = walk.leaderEpoch();
                    if (epoch < built.lastEpoch() && walk.offset() >= recoveryPoint) {
                        return built;
                    }
                    if (epoch < built.lastEpoch() || (epoch > built.lastEpoch() && walk.offset() > next)) {
                        throw epochsLost(Math.min(next, walk.offset()));
                    }
                    if (epoch > built.lastEpoch()) {
                        built = built.with(new EpochEntry(epoch, walk.offset()));
                    }
                    next = Math.max(logStart, walk.nextOffset());
                }
            }
        }
        if (next < recoveryPoint) {
            throw epochsLost(next);
        }
        return built;
    }

    private DamagedLogException epochsLost(long offset) {
        return new DamagedLogException(
                offset, "its leader epochs are lost, and the batches from offset " + offset + " on are damaged", false);
    }
}
