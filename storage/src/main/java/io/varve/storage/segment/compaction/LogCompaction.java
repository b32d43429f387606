// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.loop.Ages;
import io.varve.record.BatchCheck;
import io.varve.storage.CompactionPass;
import io.varve.storage.CompactionReport;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSpace;
import io.varve.storage.IoPool.Step;
import io.varve.storage.LogException;
import io.varve.storage.LogException.Kind;
import io.varve.storage.TransactionOutcomes;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.FlushFailedException;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.LogWriter;
import io.varve.storage.segment.rewrite.FirstSegmentErasure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements a {@link CompactionPass} in these phases:
 *
 * <pre>
 * PRODUCERS   the last batches of each producer and the outcomes of transactions, from the headers and markers of the whole log
 * KEYS        the superseded records ({@link KeySearch})
 * REWRITE     new files replace the segments that change ({@link LogRewrite})
 * DONE
 * </pre>
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class LogCompaction implements CompactionPass {
    static final int MAX_DECOMPRESSED_BYTES = BatchCheck.READABLE_BYTES;

    private static final Logger LOG = LoggerFactory.getLogger(LogCompaction.class);

    /** A pass tracks one open or aborted transaction, in about 80 bytes, for this many bytes of its key map. */
    private static final int MAP_BYTES_PER_TRANSACTION = 512;

    private enum Phase {
        PRODUCERS,
        KEYS,
        REWRITE,
        DONE
    }

    private final LogState state;
    private final LogWriter writer;
    private final ColdReads reads;

    private final CompactionPlan plan;
    private final CompactionSpace space;
    private final CompactionMark mark;
    private final HeaderCursor headers;
    private final LastProducerBatches producers;
    private final TransactionOutcomes outcomes;
    private final KeySearch keys;
    private final int truncationStamp;
    private final long horizonMax;
    private final Ages ages;
    private Phase phase = Phase.PRODUCERS;
    private @Nullable LogRewrite rewrite;
    private long headerBytesRead;
    private boolean closed;

    public LogCompaction(
            LogState state, LogWriter writer, ColdReads reads, CompactionPlan plan, CompactionRequest request) {

        this.state = state;
        this.writer = writer;
        this.reads = reads;

        this.plan = plan;
        space = request.space();
        ages = request.ages();
        horizonMax = request.horizonMax();
        truncationStamp = state.offsets.truncationStamp();
        mark = state.compaction.mark();
        // A marker that a truncation or a power loss could remove decides nothing.
        headers = new HeaderCursor(
                state.segments().all(), Math.min(request.highWatermark(), state.offsets.flushedEnd()), reads);
        producers = new LastProducerBatches(request.isKnownProducer());
        outcomes = new TransactionOutcomes(
                plan.dirtyFrom(), plan.dirtyUntil(), request.keyMapBytes() / MAP_BYTES_PER_TRANSACTION);
        keys = new KeySearch(state, reads, plan, request, outcomes);
    }

    @Override
    public long step(long maxBytes, long nowMillis) throws LogException {
        if (isDone()) {
            return 0;
        }
        try {
            state.health.requireUsable();
            if (!state.holes.gaps().isEmpty()) { // H12
                throw new LogException(
                        Kind.DAMAGED, "log " + state.id + ": compaction waits until its holes are repaired");
            }
            long before = bytesRead() + bytesWritten();
            switch (phase) {
                case PRODUCERS -> findProducers(maxBytes);
                case KEYS -> findKeys(maxBytes, nowMillis);
                case REWRITE -> rewrite(maxBytes, nowMillis);
                case DONE -> {}
            }
            return bytesRead() + bytesWritten() - before;
        } catch (IOException | RuntimeException e) {
            close();
            throw failed(e);
        }
    }

    private LogException failed(Exception e) {
        String doing = "log " + state.id + ": compaction";
        if (!((e instanceof UncheckedIOException ? e.getCause() : e) instanceof IOException io)) {
            return new LogException(Kind.IO, doing + " failed: " + e, e);
        }
        LogException cause = LogException.of(doing, io);
        if (e instanceof FlushFailedException) {
            state.home.goOffline(cause); // P36
        } else if (cause.kind() == Kind.DAMAGED && state.holes.gaps().isEmpty()) {
            var unused = writer.submitAction(
                    Step.CHANGE, () -> FirstSegmentErasure.dropDamagedPrefix(state, writer, reads, space));
        }
        return cause;
    }

    private void findProducers(long maxBytes) throws IOException {
        headerBytesRead += headers.advance(maxBytes, (batch, at) -> {
            producers.note(batch, at);
            outcomes.note(batch, at);
            keys.count(batch, at);
        });
        if (headers.isAtEnd()) {
            // T19: no outcome is known beyond damage, and the KEYS phase would not detect damage below the offset at
            // which it starts.
            keys.begin(headers.endedAtDamageBelow(plan.dirtyFrom()) ? plan.dirtyFrom() : outcomes.decidedEndOffset());
            phase = Phase.KEYS;
        }
    }

    private void findKeys(long maxBytes, long nowMillis) throws IOException {
        if (keys.advance(maxBytes)) {
            var rules = new SegmentFilter.Rules(
                    keys.endOffset(),
                    producers,
                    outcomes,
                    mark,
                    nowMillis,
                    ages.nowFor(retentionMillis()),
                    retentionMillis(),
                    horizonMax);
            rewrite = new LogRewrite(state, writer, reads, plan.segments(), rules, keys, space);
            phase = Phase.REWRITE;
        }
    }

    private void rewrite(long maxBytes, long nowMillis) throws IOException {
        LogRewrite segments = Objects.requireNonNull(rewrite);
        if (!segments.advance(maxBytes)) {
            return;
        }
        if (!hasSkipped()) { // H16: a skipped segment still has superseded records, which the next pass must find.
            var pass = new CompactionMark.Pass(keys.endOffset(), nowMillis);
            if (!state.compaction.recordPass(truncationStamp, pass, segments.firstTombstone(), retentionMillis())) {
                throw new LogException(
                        Kind.OUT_OF_RANGE, "log " + state.id + " was truncated or reset during compaction");
            }
            long stillDueMillis = horizonMax < keys.endOffset() ? state.markersDueMillis : Long.MAX_VALUE; // H12
            state.markersDueMillis = Math.min(stillDueMillis, segments.markersDueMillis());
        }
        phase = Phase.DONE;
        LOG.debug("log {}: compacted: {}", state.id, report());
        close();
    }

    private boolean hasSkipped() {
        return rewrite != null && rewrite.sizes().skippedSegments() > 0;
    }

    private long retentionMillis() {
        return state.settings().compaction().deleteRetentionMillis();
    }

    private long bytesRead() {
        return headerBytesRead + keys.bytesRead() + (rewrite == null ? 0 : rewrite.bytesRead());
    }

    private long bytesWritten() {
        return keys.bytesWritten() + (rewrite == null ? 0 : rewrite.bytesWritten());
    }

    @Override
    public boolean isDone() {
        return closed || phase == Phase.DONE;
    }

    @Override
    public CompactionReport report() {
        long compactedTo = hasSkipped() ? plan.dirtyFrom() : keys.endOffset();
        return new CompactionReport(
                keys.keys(),
                phase == Phase.DONE && !hasSkipped() && compactedTo == plan.dirtyUntil(),
                compactedTo,
                bytesRead(),
                bytesWritten(),
                rewrite == null ? new CompactionReport.Records(0, 0) : rewrite.records(),
                rewrite == null ? new CompactionReport.Sizes(0, 0, 0, 0) : rewrite.sizes());
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        CompletableFuture<?> swap = rewrite == null ? null : rewrite.pendingSwap();
        if (swap == null) {
            deleteFiles();
        } else { // H11: the log counts as being compacted for as long as a swap may still change it.
            var unused = swap.whenComplete((outcome, failure) -> deleteFiles());
        }
    }

    private void deleteFiles() {
        try (keys) {
            if (rewrite != null) {
                rewrite.close();
            }
        } catch (IOException e) {
            LOG.warn(
                    "log {}: could not delete a temporary file of compaction: {}; the next start removes it",
                    state.id,
                    e.toString());
        } finally {
            state.compacting.set(false);
        }
    }
}
