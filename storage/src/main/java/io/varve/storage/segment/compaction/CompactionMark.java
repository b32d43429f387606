// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The progress of a log's compaction.
 *
 * <p><i>Immutable.</i>
 *
 * @param compactedTo the offset below which only the last record of each key remains
 * @param tombstoneHorizon no tombstone at or above this offset was ever removed, so a replica whose log reaches it misses no deletion
 * @param firstTombstone the offset of the first tombstone below {@code compactedTo}, or {@link #NONE_LEFT}
 * @param passes the end offsets and times of recent passes, oldest first; a tombstone's retention starts with the first pass that covers it
 */
public record CompactionMark(long compactedTo, long tombstoneHorizon, long firstTombstone, List<Pass> passes) {
    static final long NONE_LEFT = -1;

    static final CompactionMark NONE = new CompactionMark(0, 0, NONE_LEFT, List.of());

    private static final int MAX_PASSES = 16;
    /** Passes that are closer together than the delete retention divided by this number are merged into the later one. */
    private static final int PASSES_PER_RETENTION = 8;

    /** The log was compacted up to {@code endOffset} at {@code atMillis}. */
    record Pass(long endOffset, long atMillis) {}

    public CompactionMark {
        passes = List.copyOf(passes);
    }

    /** Returns whether the delete retention of a tombstone at {@code offset} has elapsed. */
    boolean isTombstoneExpired(long offset, long nowMillis, long retentionMillis) {
        for (Pass pass : passes) {
            if (pass.endOffset > offset && nowMillis - pass.atMillis >= retentionMillis) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the delete retention of any tombstone has elapsed. */
    boolean hasExpiredTombstone(long nowMillis, long retentionMillis) {
        return firstTombstone != NONE_LEFT && isTombstoneExpired(firstTombstone, nowMillis, retentionMillis);
    }

    /** Returns the offset from which no finished pass has changed the log, and no tombstone or marker is missing (H11). */
    public long changedEndOffset() {
        return Math.max(compactedTo, tombstoneHorizon);
    }

    CompactionMark withHorizon(long horizon) {
        return new CompactionMark(compactedTo, Math.max(tombstoneHorizon, horizon), firstTombstone, passes);
    }

    /**
     * Returns the mark after a pass. The list of passes is bounded: when one is dropped, the retention of its tombstones starts with the
     * next one.
     */
    CompactionMark after(Pass done, long firstTombstoneLeft, long retentionMillis) {
        List<Pass> next = new ArrayList<>(passes);
        while (next.size() > 1 && done.atMillis - next.get(1).atMillis >= retentionMillis) {
            next.remove(0);
        }
        int size = next.size();
        // After the clock was set back, a pass that always replaced the last one would let no tombstone expire.
        boolean close = size > 1
                && Math.abs(next.get(size - 1).atMillis - next.get(size - 2).atMillis)
                        < retentionMillis / PASSES_PER_RETENTION;
        if (close || size == MAX_PASSES) {
            next.remove(size - 1);
        }
        next.add(done);
        // The pass ended before it.
        boolean beyond = firstTombstoneLeft == NONE_LEFT && firstTombstone >= done.endOffset;
        return new CompactionMark(
                Math.max(compactedTo, done.endOffset),
                tombstoneHorizon,
                beyond ? firstTombstone : firstTombstoneLeft,
                next);
    }

    /** Returns the mark after a truncation to {@code endOffset}. Records appended from there on are not compacted. */
    CompactionMark truncatedTo(long endOffset) {
        if (compactedTo <= endOffset) {
            return this;
        }
        List<Pass> truncated = new ArrayList<>();
        for (Pass pass : passes) {
            truncated.add(new Pass(Math.min(pass.endOffset, endOffset), pass.atMillis));
        }
        return new CompactionMark(endOffset, tombstoneHorizon, firstTombstone, truncated);
    }

    ByteBuffer bytes() {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * (4 + 2 * passes.size()));
        bytes.putLong(compactedTo)
                .putLong(tombstoneHorizon)
                .putLong(firstTombstone)
                .putLong(passes.size());
        for (Pass pass : passes) {
            bytes.putLong(pass.endOffset).putLong(pass.atMillis);
        }
        return bytes.flip();
    }

    static CompactionMark of(ByteBuffer bytes) {
        long compactedTo = bytes.getLong();
        long horizon = bytes.getLong();
        long first = bytes.getLong();
        List<Pass> passes = new ArrayList<>();
        for (long left = bytes.getLong(); left > 0; left--) {
            passes.add(new Pass(bytes.getLong(), bytes.getLong()));
        }
        return new CompactionMark(compactedTo, horizon, first, passes);
    }
}
