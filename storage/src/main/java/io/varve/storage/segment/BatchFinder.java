// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Damage;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.file.StoreFile;
import io.varve.storage.segment.repair.DamageVerifier;
import io.varve.storage.segment.repair.Gap;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the file position of the batch that contains an offset. It uses the position at which a recent read ended, or else the index and a
 * short walk over batch headers.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BatchFinder {
    private static final Logger LOG = LoggerFactory.getLogger(BatchFinder.class);
    /** The number of cached positions at which sequential readers will continue. */
    private static final int CACHED_POSITIONS = 16;

    private record ReadPosition(Segment segment, long offset, long position) {}

    private final LogState state;
    /** Confirms the damage that readers suspect. */
    private final DamageVerifier verifier;
    /**
     * Allocated by the first read, because most logs are never read from disk. If two threads race to allocate it, one cached position is
     * lost.
     */
    private volatile @Nullable AtomicReferenceArray<ReadPosition> readPositions; // volatile: set by any reader

    BatchFinder(LogState state, DamageVerifier verifier) {
        this.state = state;
        this.verifier = verifier;
    }

    /** Caches that a read ended before {@code offset}, whose batch begins at {@code position}. */
    void remember(Segment segment, long offset, long position) {
        AtomicReferenceArray<ReadPosition> known = readPositions;
        if (known == null) {
            known = new AtomicReferenceArray<>(CACHED_POSITIONS);
            readPositions = known;
        }
        known.set(slot(offset), new ReadPosition(segment, offset, position));
    }

    /** Estimates the size of the segment from {@code offset} on, between the nearest cached position below it and the segment's end. */
    long estimateBytesFrom(Segment segment, long offset) {
        if (offset <= segment.baseOffset()) {
            return segment.sizeBytes();
        }
        ReadPosition nearest = new ReadPosition(segment, segment.baseOffset(), 0);
        AtomicReferenceArray<ReadPosition> known = readPositions;
        for (int i = 0; known != null && i < CACHED_POSITIONS; i++) {
            ReadPosition one = known.get(i);
            if (one != null && one.segment == segment && one.offset <= offset && one.offset > nearest.offset) {
                nearest = one;
            }
        }
        long end = segment.endOffset();
        double share = end <= offset ? 0 : (double) (end - offset) / (end - nearest.offset);
        return (long) Math.ceil(share * Math.max(0, segment.sizeBytes() - nearest.position));
    }

    private static int slot(long offset) {
        return (int) (offset & (CACHED_POSITIONS - 1));
    }

    /** Returns a walk that has loaded the header of the batch that contains {@code offset}, which must be in the segment. */
    public HeaderWalk find(Segment segment, StoreFile file, long offset) throws IOException {
        if (offset < segment.baseOffset()) { // The segment has just been replaced with a copy of its end (H15).
            throw new LogException(
                    Kind.OUT_OF_RANGE, segment.path() + ": offset " + offset + " was deleted during the read");
        }
        AtomicReferenceArray<ReadPosition> known = readPositions;
        ReadPosition cached = known == null ? null : known.get(slot(offset));
        if (cached != null && cached.offset == offset && cached.segment == segment) {
            HeaderWalk walk = new HeaderWalk(file, cached.position, segment.sizeBytes(), offset);
            if (walk.next()) {
                return walk;
            }
        }
        IndexEntry entry = state.holes.after(segment, floor(segment, file, offset), offset);
        HeaderWalk walk = walk(segment, file, entry, offset);
        if (walk.problem() != null && entry.position() > 0 && rebuildIfWalkable(segment, file)) {
            LOG.warn("{}: an index entry did not point to a batch: {}", segment, walk.problem());
            walk = walk(segment, file, start(segment), offset);
        }
        if (walk.problem() != null || walk.offset() > offset || walk.position() >= segment.sizeBytes()) {
            throw damaged(segment, walk);
        }
        return walk;
    }

    LogException damaged(Segment segment, HeaderWalk walk) {
        if (walk.previousPosition() >= 0) { // Its header has led here.
            verifier.suspect(walk.previousOffset());
        }
        return damaged(segment, walk.offset(), walk.position(), String.valueOf(walk.problem()));
    }

    LogException damaged(Segment segment, long offset, long position, String why) {
        verifier.suspect(offset);
        Gap known = state.holes.at(offset);
        String detail = known != null ? known.detail() : segment.path() + " at byte " + position + ": " + why;
        return state.health.exception(new Damage(offset, detail));
    }

    private static HeaderWalk walk(Segment segment, StoreFile file, IndexEntry from, long offset) throws IOException {
        return walk(file, segment.sizeBytes(), from, offset);
    }

    public static HeaderWalk walk(StoreFile file, long sizeBytes, IndexEntry from, long offset) throws IOException {
        HeaderWalk walk = new HeaderWalk(file, from.position(), sizeBytes, from.offset());
        while (walk.next() && walk.nextOffset() <= offset) {
            walk.step();
        }
        return walk;
    }

    private IndexEntry floor(Segment segment, StoreFile file, long offset) throws IOException {
        try {
            return segment.index().floor(offset);
        } catch (DamagedIndexException | IOException e) {
            LOG.warn("{}: {}", segment, e.toString());
            rebuildIfWalkable(segment, file);
            return start(segment);
        }
    }

    /** Returns an offset in this segment below which every record is older than {@code timestamp}. */
    long offsetBefore(Segment segment, StoreFile file, long timestamp) throws IOException {
        try {
            return segment.index().offsetBefore(timestamp);
        } catch (DamagedIndexException | IOException e) {
            LOG.warn("{}: {}", segment, e.toString());
            rebuildIfWalkable(segment, file);
            return segment.baseOffset();
        }
    }

    private static IndexEntry start(Segment segment) {
        return new IndexEntry(segment.baseOffset(), 0, SegmentIndex.NO_TIMESTAMP);
    }

    /**
     * Replaces the format 1 index of a sealed segment, whose timestamps may be too low. Does nothing for any other segment. The index of a damaged segment
     * is kept for offsets, because only it can find the batches after the damage.
     */
    public void verifyTimes(Segment segment, StoreFile file) throws IOException {
        if (segment.knowsNewestTimestamp() || !state.segments().sealed().contains(segment)) {
            return;
        }
        if (findNewestTimestamp(segment, file) && state.holes.in(segment).isEmpty()) {
            rebuild(segment, file, true);
        } else {
            segment.acceptPartialNewestTimestamp();
        }
    }

    /** Returns whether every header could be read. */
    private static boolean findNewestTimestamp(Segment segment, StoreFile file) throws IOException {
        HeaderWalk walk = new HeaderWalk(file, 0, segment.sizeBytes(), segment.baseOffset());
        long newest = SegmentIndex.NO_TIMESTAMP;
        while (walk.next()) {
            newest = Math.max(newest, walk.newestTimestamp());
            walk.step();
        }
        segment.raiseNewestTimestamp(newest);
        return walk.problem() == null;
    }

    /**
     * Rebuilds the index of a sealed segment. The index of the active segment is discarded instead, and grows again with new batches. Only
     * one thread rebuilds an index; meanwhile, other readers walk from the segment's start.
     */
    public void rebuild(Segment segment, StoreFile file) {
        rebuild(segment, file, segment.index().hasVerifiedTimes());
    }

    /** Rebuilds the index, unless a header is invalid: only the old entries can then find the batches after it (H1). */
    public boolean rebuildIfWalkable(Segment segment, StoreFile file) throws IOException {
        if (!state.holes.in(segment).isEmpty()) {
            return false;
        }
        boolean isSealed = segment != state.segments().last();
        HeaderWalk walk = walk(segment, file, start(segment), Long.MAX_VALUE);
        if (walk.problem() != null || (isSealed && walk.offset() != segment.endOffset())) {
            verifier.suspect(walk.previousPosition() < 0 ? walk.offset() : walk.previousOffset());
            verifier.suspect(walk.offset());
            return false;
        }
        rebuild(segment, file);
        return true;
    }

    private void rebuild(Segment segment, StoreFile file, boolean newestIsKnown) {
        if (!segment.index().beginRebuild()) {
            return;
        }
        try {
            List<Segment> sealed = state.segments().sealed();
            if (!sealed.contains(segment)) {
                // Or compaction has replaced it, and the index files belong to its successor.
                segment.index().invalidate();
                return;
            }
            if (!newestIsKnown) {
                findNewestTimestamp(segment, file);
            }
            IndexBuilder builder = new IndexBuilder(segment, state.settings().indexIntervalBytes());
            HeaderWalk walk = builder.walkAll(file, segment.sizeBytes());
            if (walk.problem() == null) {
                segment.index().seal(walk.offset(), (int) walk.position(), builder.newestTimestamp());
                if (segment.newestTimestamp() == Long.MAX_VALUE) { // A hole has hidden its age.
                    segment.publish(segment.endOffset(), segment.sizeBytes(), builder.newestTimestamp());
                }
            }
        } catch (IOException e) { // the disk may be full; reads still work by walking from the start
            LOG.warn("{}: could not build its index: {}", segment, e.toString());
            segment.index().invalidate();
        } finally {
            segment.index().endRebuild();
        }
    }
}
