// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.PartitionLog.Scrubbed;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies old data before a reader needs it: the batches and indexes of sealed segments, the producer snapshots and the files of aborted
 * ranges. An invalid batch is damage. The other files are derived from the batches, so they are rebuilt, or deleted to be rebuilt later.
 *
 * <p><i>Thread-safe.</i>
 */
final class LogScrub {
    private static final Logger LOG = LoggerFactory.getLogger(LogScrub.class);

    private final LogState state;
    private final ColdReads reads;
    private final ProducerSnapshots producers;

    LogScrub(LogState state, ColdReads reads, ProducerSnapshots producers) {
        this.state = state;
        this.reads = reads;
        this.producers = producers;
    }

    Scrubbed scrub(long fromOffset, int maxBytes) throws LogException {
        state.health.requireReadable();
        long offset = Math.max(fromOffset, state.offsets.start());
        Segments segments = state.segments();
        int index = segments.floorIndex(offset);
        List<Segment> sealed = segments.sealed();
        if (index < 0 || index >= sealed.size()) {
            scrubSnapshots();
            return new Scrubbed(offset, 0, 0, true);
        }
        try {
            return reads.withSegmentTransient(
                    sealed.get(index), (segment, file) -> scrub(segment, file, offset, maxBytes));
        } catch (LogException e) {
            if (e.kind() == Kind.OUT_OF_RANGE) { // the segment was deleted or replaced meanwhile
                return new Scrubbed(offset, 0, 0, false);
            }
            throw e;
        }
    }

    private Scrubbed scrub(Segment segment, StoreFile file, long offset, int maxBytes) throws IOException {
        HeaderWalk walk = reads.finder().find(segment, file, offset);
        long begin = walk.position();
        try (BatchScan scan =
                new BatchScan(file, begin, segment.sizeBytes(), walk.offset(), Integer.MAX_VALUE, state.chain())) {
            while (scan.position() - begin < maxBytes && scan.next()) {
                scan.step();
            }
            long bytes = scan.position() - begin;
            if (scan.problem() != null) {
                throw reads.finder().damaged(segment, scan.offset(), scan.position(), scan.problem());
            }
            boolean whole = scan.position() >= segment.sizeBytes();
            int repaired = whole && repairIndex(segment, file) ? 1 : 0;
            return new Scrubbed(scan.offset(), bytes, repaired, false);
        }
    }

    private boolean repairIndex(Segment segment, StoreFile file) throws IOException {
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
        reads.finder().rebuild(segment, file);
        return isDamaged;
    }

    /** Deletes the damaged producer snapshots and files of aborted ranges, which a replay can rebuild. */
    private void scrubSnapshots() throws LogException {
        try {
            producers.deleteDamaged();
            new LogAbortedFiles(state, producers).deleteDamaged();
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": deleting damaged producer snapshots", e);
        }
    }
}
