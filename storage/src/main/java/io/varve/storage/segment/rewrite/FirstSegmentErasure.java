// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.rewrite;

import io.varve.record.Sizes;
import io.varve.storage.CompactionSpace;
import io.varve.storage.ErasurePass;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.segment.BatchCursor;
import io.varve.storage.segment.Change;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.repair.HoleSearch;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Supplies a {@link SegmentRewrite} with the batches of a log's first segment from the log start offset on. See {@link ErasurePass}. */
public final class FirstSegmentErasure implements ErasurePass {

    private static final Logger LOG = LoggerFactory.getLogger(FirstSegmentErasure.class);

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final Segment first;
    private final long start;
    private final ReservedSpace reserved;

    private @Nullable CompletableFuture<Void> roll;
    private @Nullable SegmentRewrite rewrite;
    private @Nullable BatchCursor cursor;
    private boolean isDone;

    private FirstSegmentErasure(
            LogState state, LogWriter writer, ColdReads reads, Segment first, long start, ReservedSpace reserved) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
        this.first = first;
        this.start = start;
        this.reserved = reserved;
    }

    /** Returns the first segment if the log starts within it, and it has no holes. */
    public static @Nullable Segment partlyDeleted(LogState state) {
        long start = state.offsets.start();
        List<Segment> all = state.segments().all();
        Segment first = all.isEmpty() ? null : all.getFirst();
        return first != null
                        && first.baseOffset() < start
                        && start < first.endOffset()
                        && state.holes.in(first).isEmpty()
                        && state.health.isUsable()
                ? first
                : null;
    }

    /** Returns null unless a pass would free a batch, would copy at most {@code copyBytesMax}, and has room for that. */
    public static @Nullable FirstSegmentErasure begin(
            LogState state, LogWriter writer, ColdReads reads, long copyBytesMax, CompactionSpace space)
            throws LogException {
        long start = state.offsets.start();
        Segment first = partlyDeleted(state);
        if (first == null) {
            return null;
        }
        long deletedBytes = reads.withSegmentTransient(
                first,
                (segment, file) -> reads.finder().find(segment, file, start).position());
        long copyBytes = first.sizeBytes() - deletedBytes;
        ReservedSpace reserved = new ReservedSpace(space);
        return deletedBytes > 0 && copyBytes <= copyBytesMax && reserved.growTo(copyBytes)
                ? new FirstSegmentErasure(state, writer, reads, first, start, reserved)
                : null;
    }

    /**
     * Removes the deleted records of the first segment if they are damaged. They are not a hole, but compaction reads whole segments. It runs
     * on the log's I/O task.
     */
    public static void dropDamagedPrefix(LogState state, LogWriter writer, ColdReads reads, CompactionSpace space)
            throws IOException {
        Segment first = partlyDeleted(state);
        if (first == null || first == state.segments().last()) {
            return;
        }
        try (HoleSearch search = new HoleSearch(state, first)) {
            search.seek(first.baseOffset(), 0);
            if (search.verifyPast(state.offsets.start() - 1) == null) {
                return;
            }
        }
        try (FirstSegmentErasure pass = begin(state, writer, reads, Long.MAX_VALUE, space)) {
            if (pass != null) {
                SegmentRewrite copy = pass.copy(Integer.MAX_VALUE);
                copy.finish();
                copy.commit(writer, false, next -> {});
            }
        }
        reads.withSegmentTransient(state.segments().all().getFirst(), reads.finder()::rebuildIfWalkable);
    }

    @Override
    public long step(long maxBytes) throws LogException {
        try {
            state.health.requireUsable();
            if (isDone || !isSealed()) {
                return 0;
            }
            long before = rewrite == null ? 0 : rewrite.sizeBytes();
            SegmentRewrite copy = copy(maxBytes / 2 + 1);
            if (Objects.requireNonNull(cursor).isAtEnd()) {
                copy.finish();
                isDone = copy.replace(writer, reads);
            }
            if (isDone) {
                LOG.info(
                        "log {}: freed {} below offset {}",
                        state.id,
                        Sizes.of(first.sizeBytes() - copy.sizeBytes()),
                        start);
            }
            return 2 * (copy.sizeBytes() - before);
        } catch (IOException e) {
            throw LogException.of("log " + state.id + ": copying the end of " + first, e);
        }
    }

    private boolean isSealed() throws IOException {
        if (roll == null && first == state.segments().last()) {
            roll = writer.submitAction(Step.CHANGE, writer::roll);
        }
        if (roll != null && roll.isDone()) {
            Change.resultOf(roll);
        }
        return roll == null || roll.isDone();
    }

    private SegmentRewrite copy(long maxBytes) throws IOException {
        SegmentRewrite copy = rewrite == null ? new SegmentRewrite(state, first, reserved) : rewrite;
        rewrite = copy;
        if (cursor == null) {
            if (first.endOffset() <= start) {
                throw new LogException(Kind.OUT_OF_RANGE, "log " + state.id + " was truncated to its log start offset");
            }
            cursor = BatchCursor.from(state, List.of(first), start, reads.finder());
        }
        cursor.advance(maxBytes, (batch, at) -> {
            copy.append(batch, at);
            return true;
        });
        return copy;
    }

    @Override
    public boolean isDone() {
        return isDone;
    }

    @Override
    public void close() {
        if (rewrite == null) {
            reserved.release();
        } else {
            rewrite.close();
        }
    }
}
