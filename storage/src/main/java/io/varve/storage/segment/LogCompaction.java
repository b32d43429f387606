// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.TransactionOutcomes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements a {@link CompactionPass} in these phases:
 *
 * <pre>
 * PRODUCERS   the last batches of each producer and the outcomes of transactions, from the headers and markers of the whole log
 * KEYS        the last offset of each key, from the records that were not compacted yet
 * REWRITE     one group of segments into a new file     +
 * SWAP        the new file replaces the group           +-- for each group
 * DONE
 * </pre>
 *
 * <p>Groups are processed from the log's start upwards, and each is durably replaced before the next. A tombstone is therefore removed only
 * after the records that it deletes.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class LogCompaction implements CompactionPass {
    static final int MAX_DECOMPRESSED_BYTES = 64 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(LogCompaction.class);
    private static final int BYTES_PER_KEY = CompactionRequest.BYTES_PER_KEY;

    /** A pass tracks one open or aborted transaction, in about 80 bytes, for this many bytes of its key map. */
    private static final int MAP_BYTES_PER_TRANSACTION = 512;

    private enum Phase {
        PRODUCERS,
        KEYS,
        REWRITE,
        SWAP,
        DONE
    }

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;
    private final CompactionPlan plan;
    private final CompactionMark mark;
    private final HeaderCursor headers;
    private final LastProducerBatches producers;
    private final TransactionOutcomes outcomes;
    private final MarkerExpiry markers;
    private final KeyMap latest;
    private final KeyHash hash = new KeyHash();
    private final int truncationStamp;
    private Phase phase = Phase.PRODUCERS;
    private @Nullable BatchCursor keyCursor;
    private long endOffset;
    private List<List<Segment>> groups = List.of();
    private int nextGroup;
    private @Nullable GroupRewrite rewrite;
    private @Nullable Segment rewritten;
    private @Nullable CompletableFuture<SegmentSwap.Outcome> swap;
    private long firstTombstone = CompactionMark.NONE_LEFT;
    private boolean complete;
    private boolean closed;
    // The totals for the report.
    private long bytesRead;
    private long bytesWritten;
    private long recordsRemoved;
    private long recordsWithoutKey;
    private long sizeBefore;
    private long sizeAfter;

    LogCompaction(LogState state, LogWriter writer, ColdReads reads, CompactionPlan plan, CompactionRequest request) {
        this.state = state;
        this.writer = writer;
        this.reads = reads;
        this.plan = plan;
        truncationStamp = state.offsets.truncationStamp();
        mark = state.compaction.mark();
        // A marker that a truncation or a power loss could remove decides nothing.
        headers = new HeaderCursor(
                state.segments().all(), Math.min(request.highWatermark(), state.offsets.flushedEnd()), reads);
        producers = new LastProducerBatches(request.isKnownProducer());
        outcomes = new TransactionOutcomes(
                plan.dirtyFrom(), plan.dirtyUntil(), request.keyMapBytes() / MAP_BYTES_PER_TRANSACTION);
        markers = new MarkerExpiry(
                mark.compactedTo(), state.settings().compaction().deleteRetentionMillis());
        long neededBytes = (plan.dirtyUntil() - plan.dirtyFrom() + 2) * BYTES_PER_KEY; // at most one key per offset
        latest =
                new KeyMap(Math.min(request.keyMapBytes(), Math.max(CompactionRequest.KEY_MAP_BYTES_MIN, neededBytes)));
        endOffset = plan.dirtyUntil();
    }

    @Override
    public long step(long maxBytes, long nowMillis) throws LogException {
        if (isDone()) {
            return 0;
        }
        try {
            state.health.requireUsable();
            long read = bytesRead;
            long written = bytesWritten;
            switch (phase) {
                case PRODUCERS -> findProducers(maxBytes);
                case KEYS -> findKeys(maxBytes);
                case REWRITE -> rewrite(maxBytes, nowMillis);
                case SWAP -> swapSegments(nowMillis);
                case DONE -> {}
            }
            return bytesRead - read + bytesWritten - written;
        } catch (IOException | RuntimeException e) {
            close();
            throw failed(e);
        }
    }

    private LogException failed(Exception e) {
        String doing = "log " + state.id + ": compaction";
        if (!(e instanceof IOException io)) {
            return new LogException(Kind.IO, doing + " failed: " + e, e);
        }
        LogException cause = LogException.of(doing, io);
        if (e instanceof FlushFailedException) {
            state.home.goOffline(cause); // P36
        }
        return cause;
    }

    private void findProducers(long maxBytes) throws IOException {
        bytesRead += headers.advance(maxBytes, (batch, at) -> {
            producers.note(batch, at);
            outcomes.note(batch, at);
        });
        if (headers.isAtEnd()) {
            // T19: no outcome is known beyond damage, and the KEYS phase would not detect damage below the offset at
            // which it starts.
            endOffset = headers.endedAtDamageBelow(plan.dirtyFrom()) ? plan.dirtyFrom() : outcomes.decidedEndOffset();
            phase = Phase.KEYS;
        }
    }

    private void findKeys(long maxBytes) throws IOException {
        BatchCursor cursor = keyCursor;
        if (cursor == null && plan.dirtyFrom() < plan.dirtyUntil()) {
            cursor = BatchCursor.from(state, plan.segments(), plan.dirtyFrom(), reads.finder());
            keyCursor = cursor;
        }
        if (cursor != null) {
            bytesRead += cursor.advance(maxBytes, this::noteKeys);
        }
        if (cursor == null || cursor.isAtEnd()) {
            complete = endOffset == plan.dirtyUntil();
            groups = plan.groups(endOffset, state.settings().segmentSizeBytes());
            phase = Phase.REWRITE;
        }
    }

    /** Returns false at the end of the pass, which moves to the first key that does not fit into the map. */
    private boolean noteKeys(ByteBuffer batch, int at) {
        if (BatchHeader.baseOffset(batch, at) >= endOffset || plan.dirtyFrom() == endOffset) {
            return false;
        }
        if (BatchHeader.isControl(batch, at) || outcomes.isAborted(batch, at)) { // T19
            return true;
        }
        try {
            KeyCursor records = KeyCursor.of(batch, at, MAX_DECOMPRESSED_BYTES).checked();
            while (records.next()) {
                if (records.offset() < plan.dirtyFrom() || records.keyLength() == KeyCursor.NO_KEY) {
                    continue;
                }
                hash.of(records.memory(), records.keyAt(), records.keyLength());
                if (!latest.put(hash, records.offset())) {
                    endOffset = records.offset();
                    return false;
                }
            }
        } catch (InvalidBatchException unreadable) {
            LOG.warn(
                    "log {}: the batch at offset {} is not compacted, because its records cannot be read: {}",
                    state.id,
                    BatchHeader.baseOffset(batch, at),
                    unreadable.getMessage());
        }
        return true;
    }

    private void rewrite(long maxBytes, long nowMillis) throws IOException {
        GroupRewrite current = rewrite;
        if (current == null) {
            List<Segment> group = nextGroup();
            if (group.isEmpty()) {
                finish(nowMillis);
                return;
            }
            long retention = state.settings().compaction().deleteRetentionMillis();
            current = new GroupRewrite(
                    state,
                    group,
                    new GroupRewrite.Rules(
                            latest, endOffset, producers, outcomes, markers, mark, nowMillis, retention));
            rewrite = current;
        }
        long before = current.sizeBytesAfter();
        long moved = current.advance(maxBytes);
        bytesWritten += current.sizeBytesAfter() - before;
        bytesRead += moved - (current.sizeBytesAfter() - before);
        if (current.isAtEnd()) {
            rewritten = current.finish();
            recordsRemoved += current.removed();
            recordsWithoutKey += current.withoutKey();
            state.compaction.raiseHorizon(current.removedTombstonesEnd()); // before the swap makes the removal visible
            phase = Phase.SWAP;
        }
    }

    /** Returns the next group, without the segments that retention has deleted meanwhile. The result is empty after the last group. */
    private List<Segment> nextGroup() {
        while (nextGroup < groups.size()) {
            List<Segment> left = new ArrayList<>(groups.get(nextGroup++));
            left.removeIf(segment -> segment.endOffset() <= state.offsets.start());
            if (!left.isEmpty()) {
                return left;
            }
        }
        return List.of();
    }

    private void swapSegments(long nowMillis) throws IOException {
        GroupRewrite done = rewrite;
        Segment next = rewritten;
        if (done == null) {
            throw new IllegalStateException("there is no compacted segment to swap in");
        }
        if (next != null && !isSwapped(done, next)) {
            return;
        }
        if (done.firstTombstone() != CompactionMark.NONE_LEFT && firstTombstone == CompactionMark.NONE_LEFT) {
            firstTombstone = done.firstTombstone();
        }
        sizeBefore += done.sizeBytesBefore();
        sizeAfter += done.sizeBytesAfter();
        rewrite = null;
        rewritten = null;
        done.close();
        phase = Phase.REWRITE;
        if (nextGroup == groups.size()) {
            finish(nowMillis);
        }
    }

    private boolean isSwapped(GroupRewrite done, Segment next) throws IOException {
        CompletableFuture<SegmentSwap.Outcome> waiting = swap;
        if (waiting == null) {
            SegmentSwap change = new SegmentSwap(state, done.group(), next);
            waiting = writer.submit(Step.CHANGE, () -> change.run(writer));
            swap = waiting;
        }
        if (!waiting.isDone()) {
            return false;
        }
        swap = null;
        switch (outcome(waiting)) {
            case BUSY -> {
                return false;
            }
            case OBSOLETE ->
                throw new LogException(
                        Kind.OUT_OF_RANGE, "log " + state.id + " was truncated or deleted during compaction");
            case DONE ->
                reads.withSegmentTransient(next, (segment, file) -> {
                    reads.finder().rebuild(segment, file);
                    return Boolean.TRUE;
                });
        }
        return true;
    }

    private static SegmentSwap.Outcome outcome(CompletableFuture<SegmentSwap.Outcome> done) throws IOException {
        try {
            return done.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }

    private void finish(long nowMillis) throws IOException {
        CompactionMark.Pass pass = new CompactionMark.Pass(endOffset, nowMillis);
        long retentionMillis = state.settings().compaction().deleteRetentionMillis();
        if (!state.compaction.recordPass(truncationStamp, pass, firstTombstone, retentionMillis)) {
            throw new LogException(Kind.OUT_OF_RANGE, "log " + state.id + " was truncated or reset during compaction");
        }
        state.markersDueMillis = markers.dueMillis();
        phase = Phase.DONE;
        LOG.debug("log {}: compacted: {}", state.id, report());
        close();
    }

    @Override
    public boolean isDone() {
        return closed || phase == Phase.DONE;
    }

    @Override
    public CompactionReport report() {
        return new CompactionReport(
                latest.keys(),
                complete,
                endOffset,
                bytesRead,
                bytesWritten,
                new CompactionReport.Records(recordsRemoved, recordsWithoutKey),
                sizeBefore,
                sizeAfter);
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        CompletableFuture<SegmentSwap.Outcome> waiting = swap;
        GroupRewrite unfinished = rewrite;
        if (unfinished == null) {
            state.compacting.set(false);
        } else if (waiting == null) {
            discard(unfinished);
        } else { // The pending swap may still use the file, and the next pass would write one of the same name.
            var unused = waiting.whenComplete((outcome, failure) -> discard(unfinished));
        }
    }

    private void discard(GroupRewrite unfinished) {
        try {
            unfinished.close();
        } catch (IOException e) {
            LOG.warn(
                    "log {}: could not delete an unfinished compacted segment: {}; the next start removes it",
                    state.id,
                    e.toString());
        } finally {
            state.compacting.set(false);
        }
    }
}
