// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.loop.Ages;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogException;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The input of a compaction pass: the sealed segments below the last stable offset that are old enough.
 *
 * <p><i>Immutable.</i>
 *
 * @param segments the segments from the log's start on, oldest first
 * @param dirtyFrom the first offset that has not been compacted yet
 * @param dirtyUntil the end offset of the last segment
 * @param dirtyBytes the size of the segments that are not fully compacted
 */
public record CompactionPlan(List<Segment> segments, long dirtyFrom, long dirtyUntil, long dirtyBytes) {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionPlan.class);

    /** A tombstone in a sealed segment makes a pass due this long after the previous one, which also limits how often it causes a pass. */
    private static final long TOMBSTONE_WAIT_MILLIS = Duration.ofDays(1).toMillis();

    /** Continues the search for tombstones. If a compaction lag is configured, establishes the age of the oldest segment that an earlier release has indexed. Blocks on files; one segment for each check bounds the reading. */
    public static void verifyTimes(LogState state, ColdReads reads) {
        state.compaction.tombstones.step(state);
        CompactionSettings settings = state.settings().compaction();
        boolean hasLag = settings.minLagMillis() > 0 || settings.maxLagMillis() < Long.MAX_VALUE;
        if (!settings.enabled() || !hasLag || !state.health.isUsable()) {
            return;
        }
        for (Segment segment : state.segments().sealed()) {
            if (segment.knowsNewestTimestamp()) {
                continue;
            }
            try {
                reads.withSegmentTransient(segment, (now, file) -> {
                    reads.finder().verifyTimes(now, file);
                    return Boolean.TRUE;
                });
            } catch (LogException e) { // The segment counts as young until the next attempt.
                LOG.warn("{}: could not verify its timestamps: {}", segment, e.getMessage());
            }
            return;
        }
    }

    /** Returns the plan of the requested pass, or empty if no pass is due. */
    public static Optional<CompactionPlan> find(LogState state, CompactionRequest request) {
        long stableOffset = Math.min(request.lastStableOffset(), request.highWatermark());
        return find(state, request.ages(), stableOffset, request.space().isFull(), request.horizonMax());
    }

    /** Returns the plan of the next pass on a disk that is not full, or empty if no pass is due. */
    public static Optional<CompactionPlan> find(LogState state, Ages ages, long stableOffset) {
        return find(state, ages, stableOffset, false, Long.MAX_VALUE);
    }

    /** K11 */
    private static long agingFrom(LogState state, Segment segment) {
        return state.arrivals.get().agingFrom(segment.baseOffset(), segment.endOffset(), segment.timestampBound());
    }

    private static Optional<CompactionPlan> find(
            LogState state, Ages ages, long stableOffset, boolean isDiskFull, long horizonMax) {
        CompactionSettings settings = state.settings().compaction();
        CompactionMark mark = state.compaction.mark();
        if (!settings.enabled()
                || !state.health.isUsable()
                || !state.holes.gaps().isEmpty()) { // H12
            return Optional.empty();
        }
        List<Segment> clean = new ArrayList<>();
        long cleanBytes = 0;
        long dirtyBytes = 0;
        boolean overdue = false;
        for (Segment segment : state.segments().sealed()) {
            boolean young = settings.minLagMillis() > 0 && ages.of(agingFrom(state, segment)) < settings.minLagMillis();
            if (segment.endOffset() > Math.min(stableOffset, state.offsets.flushedEnd()) || young) {
                break;
            }
            clean.add(segment);
            if (segment.endOffset() <= mark.compactedTo()) {
                cleanBytes += segment.sizeBytes();
            } else {
                dirtyBytes += segment.sizeBytes();
                overdue |= segment.newestTimestamp() >= 0
                        && ages.nowMillis() - segment.newestTimestamp() > settings.maxLagMillis();
            }
        }
        double minDirtyRatio = isDiskFull ? 0 : settings.minDirtyRatio(); // H16
        boolean dirtyEnough = dirtyBytes > 0 && dirtyBytes >= minDirtyRatio * ((double) cleanBytes + dirtyBytes);
        overdue |= hasWaitingTombstone(state, dirtyEnough ? List.of() : clean, ages);
        long until = clean.isEmpty() ? 0 : clean.get(clean.size() - 1).endOffset();
        long now = ages.nowFor(settings.deleteRetentionMillis()); // K7
        boolean hasExpired =
                now >= state.markersDueMillis || mark.hasExpiredTombstone(now, settings.deleteRetentionMillis());
        if (clean.isEmpty() || !(dirtyEnough || overdue || (hasExpired && horizonMax >= until))) { // H12
            return Optional.empty();
        }
        long start = Math.max(clean.get(0).baseOffset(), state.offsets.start());
        long from = Math.min(Math.max(mark.compactedTo(), start), until);
        return Optional.of(new CompactionPlan(List.copyOf(clean), from, until, dirtyBytes));
    }

    /** It ignores the timestamps of records, which producers choose. A clock that was set back does not postpone the pass. */
    private static boolean hasWaitingTombstone(LogState state, List<Segment> segments, Ages ages) {
        CompactionMark mark = state.compaction.mark();
        long passMillis = mark.passes().isEmpty()
                ? 0
                : mark.passes().get(mark.passes().size() - 1).atMillis();
        boolean hasWaited = ages.isKnown() && Math.abs(ages.nowMillis() - passMillis) >= TOMBSTONE_WAIT_MILLIS;
        return state.compaction.tombstones.isInAny(segments.stream()
                .filter(segment -> hasWaited && segment.endOffset() > mark.compactedTo())
                .toList());
    }
}
