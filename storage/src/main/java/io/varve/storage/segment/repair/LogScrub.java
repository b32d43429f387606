// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.PartitionLog.Scrubbed;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.BatchScan;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.HeaderWalk;
import io.varve.storage.segment.LogAbortedFiles;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.ProducerSnapshots;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies old data before a reader needs it: the batches, the indexes of sealed segments, the producer snapshots and the files of aborted
 * ranges. An invalid batch is a hole. The other files are derived from the batches, so they are rebuilt, or deleted to be rebuilt later.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LogScrub {
    private static final Logger LOG = LoggerFactory.getLogger(LogScrub.class);

    private final LogState state;
    private final ColdReads reads;
    private final ProducerSnapshots producers;

    public LogScrub(LogState state, ColdReads reads, ProducerSnapshots producers) {
        this.state = state;
        this.reads = reads;
        this.producers = producers;
    }

    public Scrubbed scrub(long fromOffset, int maxBytes) throws LogException {
        state.health.requireReadable();
        long offset = Math.max(fromOffset, state.offsets.start());
        if (offset >= state.offsets.writtenEnd()) {
            return finish(offset, 0);
        }
        int truncationStamp = state.offsets.truncationStamp();
        try {
            return reads.withSegmentTransient(reads.segmentOf(offset), (segment, file) -> {
                try {
                    return scrub(segment, file, offset, maxBytes);
                } catch (Invalid invalid) {
                    return truncationStamp == state.offsets.truncationStamp()
                            ? skipHole(segment, invalid)
                            : new Scrubbed(offset, 0, 0, 0, false);
                }
            });
        } catch (LogException e) {
            if (e.kind() == Kind.OUT_OF_RANGE) { // the segment was deleted or replaced meanwhile
                return new Scrubbed(offset, 0, 0, 0, false);
            }
            throw e;
        }
    }

    /** The batch at {@code offset} is invalid, after {@code bytes} of valid ones. */
    private static final class Invalid extends Exception {
        private static final long serialVersionUID = 1L;

        private final long offset;
        private final long bytes;

        Invalid(long offset, long bytes) {
            this.offset = offset;
            this.bytes = bytes;
        }
    }

    private Scrubbed scrub(Segment segment, StoreFile file, long offset, int maxBytes) throws IOException, Invalid {
        boolean isSealed = segment != state.segments().last();
        long end = Math.min(segment.endOffset(), state.offsets.writtenEnd());
        HeaderWalk walk = find(segment, file, offset);
        long begin = walk.position();
        int maxBatchBytes = state.settings().maxBatchBytes();
        try (BatchScan scan =
                new BatchScan(file, begin, segment.sizeBytes(), walk.offset(), maxBatchBytes, state.chain())) {
            while (scan.position() - begin < maxBytes && scan.offset() < end) {
                if (!scan.next()) {
                    throw new Invalid(Math.max(offset, scan.offset()), scan.position() - begin);
                }
                scan.step();
            }
            long bytes = scan.position() - begin;
            if (!isSealed && scan.offset() >= end) { // Otherwise the scrub would follow a growing log forever.
                return finish(scan.offset(), bytes);
            }
            int repaired = scan.offset() >= segment.endOffset() && repairIndex(segment, file) ? 1 : 0;
            return new Scrubbed(scan.offset(), bytes, repaired, 0, false);
        }
    }

    private HeaderWalk find(Segment segment, StoreFile file, long offset) throws IOException, Invalid {
        if (!state.home.files().exists(segment.path())) { // An open file stays readable.
            throw new Invalid(offset, 0);
        }
        try {
            return reads.finder().find(segment, file, offset);
        } catch (LogException e) {
            if (e.kind() == Kind.DAMAGED) {
                throw new Invalid(offset, 0);
            }
            throw e;
        }
    }

    /** H4: has the hole recorded, and continues after it. */
    private Scrubbed skipHole(Segment segment, Invalid invalid) throws IOException {
        Gap known = state.holes.at(invalid.offset);
        if (known != null) {
            return new Scrubbed(known.endOffset(), invalid.bytes, 0, 1, false);
        }
        try (HoleSearch search = new HoleSearch(state, segment)) {
            search.seek(invalid.offset);
            List<Gap> gaps = search.scanPast(invalid.offset, null);
            if (!state.segments().all().contains(segment)) {
                return new Scrubbed(invalid.offset, invalid.bytes, 0, 0, false);
            }
            reads.verifier().suspect(invalid.offset);
            return new Scrubbed(Math.max(invalid.offset + 1, search.offset()), invalid.bytes, 0, gaps.size(), false);
        }
    }

    private boolean repairIndex(Segment segment, StoreFile file) throws IOException {
        if (!state.holes.in(segment).isEmpty()) {
            return false;
        }
        boolean wasWritten = segment.index().isWritten();
        if (segment.index().isIntact(segment.endOffset(), segment.sizeBytes())) {
            reads.finder().verifyTimes(segment, file);
            return false;
        }
        // Around a compaction's swap, the files belong to the segment's predecessor or successor, which is no damage.
        boolean isDamaged = wasWritten && state.segments().sealed().contains(segment);
        if (isDamaged) {
            LOG.warn("{}: its index is damaged; rebuilding it", segment);
        }
        return reads.finder().rebuildIfWalkable(segment, file) && isDamaged;
    }

    public void checkStartSnapshot() throws LogException {
        Optional<Damage> damage = damageAtStart();
        if (damage.isPresent()) {
            throw state.health.exception(damage.get());
        }
    }

    private Optional<Damage> damageAtStart() throws LogException {
        try {
            Optional<Damage> damage = producers.damageAtStart();
            damage.ifPresent(found -> reads.verifier().suspectStartSnapshot(producers));
            return damage;
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": reading producer snapshots", e);
        }
    }

    /** Deletes the damaged producer snapshots and files of aborted ranges, which a replay can rebuild. */
    private Scrubbed finish(long endOffset, long bytes) throws LogException {
        try {
            if (state.compaction.isMissing()) {
                reads.verifier().suspectCompactionFile();
            }
            producers.deleteDamaged();
            new LogAbortedFiles(state, producers).deleteDamaged();
            return new Scrubbed(endOffset, bytes, 0, damageAtStart().isPresent() ? 1 : 0, true);
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": deleting damaged producer snapshots", e);
        }
    }
}
