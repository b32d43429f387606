// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.loop.Ages;
import io.varve.storage.LogException;
import io.varve.storage.LogSettings;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Computes the log start offset that time-based and size-based retention call for, and rolls the active segment when it is old enough.
 * Records at or above the high watermark are never deleted (P37, I25). Time-based retention is a guarantee about records, so it works batch
 * by batch, even in the active segment. Size-based retention deletes whole segments, because only that frees disk space.
 *
 * <p>{@link #start} and {@link #activeSince} are <i>thread-safe</i>. The other methods are <i>confined to the log's I/O task</i>.
 */
final class Retention {
    private static final long NOT_SEEN = -1;

    /** A search by time reads all headers of an active segment with a format 1 index. A larger one is rolled, so that its index can be replaced. */
    private static final long UNVERIFIED_ACTIVE_BYTES_MAX = 16 << 20;

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    /**
     * When {@link #tidy} first found records in the active segment. Its age is measured from then, because record timestamps can be
     * arbitrary.
     */
    private long activeSeenNanos;

    private long activeBaseOffset = NOT_SEEN;
    private volatile ActiveSince activeSince = ActiveSince.UNKNOWN; // volatile: read by the thread that stores it
    private volatile FirstRetained firstRetained = FirstRetained.NOTHING; // volatile: used by any caller of start()

    /** The first reading of the clock at which the active segment had records. It outlasts a restart (H22). */
    record ActiveSince(long baseOffset, long millis) {
        static final ActiveSince UNKNOWN = new ActiveSince(NOT_SEEN, 0);
    }

    /**
     * Caches the timestamp of the first unexpired batch. Until that batch expires, it need not be read again, so the files of an idle log
     * stay closed. A different segment, a truncation or a different start offset invalidates the entry.
     */
    private record FirstRetained(@Nullable Segment segment, int truncationStamp, long start, long newestMillis) {
        static final FirstRetained NOTHING = new FirstRetained(null, 0, 0, 0);

        boolean isValidFor(Segment currentSegment, int currentStamp, long from, long cutoff) {
            return segment == currentSegment
                    && truncationStamp == currentStamp
                    && start == from
                    && newestMillis >= cutoff;
        }
    }

    /**
     * The result of a search for expired batches.
     *
     * @param end the end offset of the expired batches, or 0 if there are none
     * @param retainedMillis the newest timestamp of the first unexpired batch, or {@code NO_TIMESTAMP} if none was found
     */
    private record Expired(long end, long retainedMillis) {}

    Retention(LogState state, LogWriter writer, ColdReads reads) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
    }

    /** Rolls the active segment if it is old enough, and closes idle files. */
    void tidy(long monotonicNanos, long nowMillis) throws IOException {
        state.health.requireUsable();
        Segment active = state.segments().last();
        if (active != null && active.sizeBytes() > 0) {
            long ageMillis = Math.max(ageInProcess(active, monotonicNanos), ageByClock(active, nowMillis));
            boolean slowToSearch =
                    !active.index().hasVerifiedTimes() && active.sizeBytes() > UNVERIFIED_ACTIVE_BYTES_MAX;
            if (slowToSearch || ageMillis >= state.settings().segmentAge().toMillis()) {
                writer.tryRoll(false); // H15: retention follows, and must not wait for room for a new segment.
            }
        }
        if (active != null && writer.hasOpenFile() && !state.home.files().exists(active.path())) {
            state.suspect.accept(active.baseOffset()); // H1: the appends go to a deleted file.
        }
        writer.closeIfIdle();
        for (Segment segment : state.segments().all()) {
            segment.closeIfIdle();
        }
    }

    /** Measures the age without the wall clock, which may be unset. */
    private long ageInProcess(Segment active, long monotonicNanos) {
        if (activeBaseOffset != active.baseOffset()) {
            activeBaseOffset = active.baseOffset();
            activeSeenNanos = monotonicNanos;
        }
        return (monotonicNanos - activeSeenNanos) / 1_000_000;
    }

    private long ageByClock(Segment active, long nowMillis) {
        if (nowMillis == 0) {
            return 0;
        }
        ActiveSince since = activeSince;
        if (since.baseOffset() == active.baseOffset() && since.millis() <= nowMillis) {
            return nowMillis - since.millis();
        }
        activeSince = new ActiveSince(active.baseOffset(), nowMillis); // also if the clock was set back below it
        return 0;
    }

    ActiveSince activeSince() {
        return activeSince;
    }

    void resume(ActiveSince stored) {
        activeSince = stored;
    }

    /** Returns the log start offset that retention calls for. */
    long start(Ages ages, long highWatermark, long limitBytes, long limitMillis) throws LogException {
        state.health.requireReadable();
        // Read before the segments, which are published first.
        long end = Math.min(highWatermark, state.offsets.writtenEnd());
        Segments segments = state.segments();
        long start = Math.max(state.offsets.start(), startBySize(segments, end, limitBytes));
        // What the size limit retains may have expired.
        return startByTime(segments, start, end, ages, limitMillis);
    }

    private long startBySize(Segments segments, long end, long limit) {
        long start = 0;
        if (limit == LogSettings.UNLIMITED) {
            return start;
        }
        long size = segments.sizeBytes();
        for (Segment segment : segments.sealed()) {
            size -= segment.sizeBytes();
            if (size < limit || segment.endOffset() > end) {
                break;
            }
            start = segment.endOffset();
        }
        return start;
    }

    private long startByTime(Segments segments, long logStart, long end, Ages ages, long limit) throws LogException {
        long cutoff = ages.cutoff(limit); // K7
        long start = logStart;
        int truncationStamp = state.offsets.truncationStamp();
        if (limit == LogSettings.UNLIMITED || cutoff <= 0) {
            return start;
        }
        for (int i = Math.max(0, segments.floorIndex(logStart));
                i < segments.all().size() && start < end;
                i++) {
            Segment segment = segments.all().get(i);
            long from = Math.max(start, segment.baseOffset());
            long until = Math.min(end, segment.endOffset());
            long newest = segment.timestampBound();
            if (newest < 0 || from >= until) {
                continue; // without timestamps, it expires with the next batch that has one
            }
            if (newest < cutoff) {
                start = until;
                continue;
            }
            if (firstRetained.isValidFor(segment, truncationStamp, from, cutoff)) {
                return start;
            }
            Expired expired = reads.withSegmentTransient(segment, (s, file) -> {
                try {
                    return expiredIn(s, file, from, until, cutoff);
                } catch (LogException damage) {
                    reads.finder().verifyTimes(s, file); // so that a later check can expire the segment as a whole
                    throw damage;
                }
            });
            start = Math.max(start, expired.end());
            if (expired.retainedMillis() != SegmentIndex.NO_TIMESTAMP) {
                firstRetained = new FirstRetained(
                        segment, truncationStamp, Math.max(from, expired.end()), expired.retainedMillis());
                return start;
            }
            if (until < segment.endOffset() || newest != Long.MAX_VALUE) {
                return start;
            } // Otherwise its timestamps were unverified, and it turned out to have no young batch.
        }
        return start;
    }

    private Expired expiredIn(Segment segment, StoreFile file, long from, long until, long cutoff) throws IOException {
        long skipped = reads.finder().offsetBefore(segment, file, cutoff);
        if (skipped >= until) {
            return new Expired(until, SegmentIndex.NO_TIMESTAMP);
        }
        long end = skipped > from ? skipped : 0;
        long retainedMillis = SegmentIndex.NO_TIMESTAMP;
        HeaderWalk walk = reads.finder().find(segment, file, Math.max(from, skipped));
        while (walk.offset() < until && walk.next() && walk.nextOffset() <= until) {
            long newest = walk.newestTimestamp();
            if (newest >= cutoff) {
                retainedMillis = newest;
                break;
            }
            if (newest >= 0) {
                end = walk.nextOffset();
            }
            walk.step();
        }
        if (walk.problem() != null) {
            throw reads.finder().damaged(segment, walk);
        }
        return new Expired(end, retainedMillis);
    }
}
