// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.KeyCursor;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionSpace;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.rewrite.ReservedSpace;
import io.varve.storage.segment.rewrite.SegmentRewrite;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the segments of a pass that change (H21). Each segment goes through these phases:
 *
 * <pre>
 * PROBE   it is filtered without output, up to its first change; to its end if the disk may lack room for the output
 * PLACE   it joins the open group, begins a group, or stays as it is; a group that it does not join is swapped in first
 * WRITE   it is filtered again, into its group's file
 * </pre>
 *
 * <p>Segments are processed from the log's start upwards, and each group is durably replaced before the next. A tombstone is therefore removed only
 * after the records that it deletes. For the same reason, none is removed after a segment was skipped for lack of space (H16).
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class LogRewrite implements AutoCloseable {
    /** A segment that does not change is merged with its neighbours only below this size. */
    private static final long MERGE_BELOW_BYTES = 1 << 20;

    private enum Phase {
        NEXT,
        PROBE,
        PLACE,
        WRITE,
        SWAP,
        DONE
    }

    /** Adjacent segments that become one. */
    private record Group(SegmentRewrite file, CompactedWriter writer) {}

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final CompactionSpace space;
    private final Deque<Segment> remaining;
    // Each test only moves forward, so the two readings of a segment need one each.
    private final Predicate<KeyCursor> supersededInProbe;
    private final Predicate<KeyCursor> supersededInWrite;
    private SegmentFilter.Rules rules;
    private MarkerExpiry markers;
    private Phase phase = Phase.NEXT;
    private @Nullable SegmentFilter filter;
    private @Nullable Group group;
    private long tombstoneHorizon; // that the segments written so far need
    private long firstTombstone = CompactionMark.NONE_LEFT;
    // The totals for the report.
    private long bytesRead;
    private long bytesWritten;
    private long recordsRemoved;
    private long recordsWithoutKey;
    private long sizeBefore;
    private long sizeAfter;
    private int skippedSegments;
    private long neededBytes;

    LogRewrite(
            LogState state,
            LogWriter writer,
            ColdReads reads,
            List<Segment> segments,
            SegmentFilter.Rules rules,
            KeySearch keys,
            CompactionSpace space)
            throws IOException {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
        this.rules = rules;
        this.space = space;
        remaining = new ArrayDeque<>(segments);
        remaining.removeIf(segment -> segment.baseOffset() >= rules.endOffset());
        supersededInProbe = keys.superseded();
        supersededInWrite = keys.superseded();
        markers = new MarkerExpiry(rules.mark().compactedTo(), rules.retention(), rules.expiryMillis());
    }

    /** Continues until about {@code maxBytes} were read and written, or a swap has to wait. Returns whether all segments are done. */
    boolean advance(long maxBytes) throws IOException {
        long limit = bytesRead + bytesWritten + maxBytes;
        boolean isWaiting = false;
        while (phase != Phase.DONE && !isWaiting && bytesRead + bytesWritten < limit) {
            long budget = limit - bytesRead - bytesWritten;
            switch (phase) {
                case NEXT -> next();
                case PROBE -> probe(budget);
                case PLACE -> place();
                case WRITE -> write(budget);
                case SWAP -> isWaiting = !swap();
                case DONE -> {}
            }
        }
        return phase == Phase.DONE;
    }

    private void next() {
        Segment segment = remaining.peek();
        filter = null;
        if (segment == null) {
            phase = group == null ? Phase.DONE : Phase.SWAP;
        } else if (segment.endOffset() <= state.offsets.start()) {
            remaining.remove(); // Retention has deleted it meanwhile.
        } else {
            SegmentFilter probe = new SegmentFilter(
                    state, segment, rules, supersededInProbe, markers.copy(), new CompactedWriter(null));
            if (segment.sizeBytes() <= space.reservableBytes()) {
                probe.endAtFirstChange();
            }
            filter = probe;
            phase = Phase.PROBE;
        }
    }

    private void probe(long maxBytes) throws IOException {
        SegmentFilter probe = Objects.requireNonNull(filter);
        bytesRead += probe.advance(maxBytes);
        if (probe.isAtEnd()) {
            phase = Phase.PLACE;
        }
    }

    private void place() throws IOException {
        SegmentFilter probe = Objects.requireNonNull(filter);
        Segment segment = remaining.element();
        long outputBytes = probe.outputBytes(segment);
        if (group != null) {
            if ((probe.isChanged() || isSmall(segment))
                    && group.file.tryInclude(segment, group.writer.sizeBytes() + outputBytes)) {
                beginWrite(group);
            } else {
                phase = Phase.SWAP;
            }
            return;
        }
        ReservedSpace reserved = new ReservedSpace(space);
        if ((probe.isChanged() || mergesWithNext(segment)) && reserved.growTo(outputBytes)) {
            SegmentRewrite file = new SegmentRewrite(state, segment, reserved);
            group = new Group(file, new CompactedWriter(file));
            beginWrite(group);
            return;
        }
        if (probe.isChanged()) { // H16
            neededBytes = skippedSegments++ == 0 ? outputBytes : Math.min(neededBytes, outputBytes);
            rules = rules.withoutExpiry();
        } else {
            count(probe);
        }
        markers = probe.markers();
        sizeBefore += segment.sizeBytes();
        sizeAfter += remaining.remove().sizeBytes();
        phase = Phase.NEXT;
    }

    private static boolean isSmall(Segment segment) {
        return segment.sizeBytes() < MERGE_BELOW_BYTES;
    }

    private boolean mergesWithNext(Segment segment) {
        Segment next = remaining.stream().skip(1).findFirst().orElse(null);
        return next != null
                && isSmall(segment)
                && isSmall(next)
                && SegmentRewrite.fits(state, segment, next, segment.sizeBytes() + next.sizeBytes());
    }

    private void beginWrite(Group open) {
        filter = new SegmentFilter(state, remaining.element(), rules, supersededInWrite, markers, open.writer());
        phase = Phase.WRITE;
    }

    private void write(long maxBytes) throws IOException {
        SegmentFilter writing = Objects.requireNonNull(filter);
        Group open = Objects.requireNonNull(group);
        long before = open.writer().sizeBytes();
        bytesRead += writing.advance(maxBytes / 2 + 1);
        bytesWritten += open.writer().sizeBytes() - before;
        sizeAfter += open.writer().sizeBytes() - before;
        if (writing.isAtEnd()) {
            tombstoneHorizon = Math.max(tombstoneHorizon, writing.removedTombstonesEnd());
            count(writing);
            sizeBefore += remaining.remove().sizeBytes();
            phase = Phase.NEXT;
        }
    }

    private void count(SegmentFilter done) {
        recordsRemoved += done.removed();
        recordsWithoutKey += done.withoutKey();
        if (firstTombstone == CompactionMark.NONE_LEFT) {
            firstTombstone = done.firstTombstone();
        }
    }

    private boolean swap() throws IOException {
        Group done = Objects.requireNonNull(group);
        done.writer.writeEmpty();
        done.file.finish();
        state.compaction.raiseHorizon(tombstoneHorizon); // before the swap makes the removal visible
        if (!done.file.replace(writer, reads)) {
            return false;
        }
        group = null;
        done.file.close();
        phase = filter == null ? Phase.NEXT : Phase.PLACE;
        return true;
    }

    /** Returns the offset of the first retained tombstone, or {@link CompactionMark#NONE_LEFT}. */
    long firstTombstone() {
        return firstTombstone;
    }

    long markersDueMillis() {
        return markers.dueMillis();
    }

    long bytesRead() {
        return bytesRead;
    }

    long bytesWritten() {
        return bytesWritten;
    }

    CompactionReport.Records records() {
        return new CompactionReport.Records(recordsRemoved, recordsWithoutKey);
    }

    CompactionReport.Sizes sizes() {
        return new CompactionReport.Sizes(sizeBefore, sizeAfter, skippedSegments, neededBytes);
    }

    /** Returns the swap that must end before {@link #close}, or null. */
    @Nullable
    CompletableFuture<?> pendingSwap() {
        return group == null ? null : group.file.settled();
    }

    /** Deletes the unfinished segment, if there is one. */
    @Override
    public void close() {
        if (group != null) {
            group.file.close();
        }
    }
}
