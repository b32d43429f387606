// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.storage.CompactionRequest;
import io.varve.storage.CompactionSpace;
import io.varve.storage.TransactionOutcomes;
import io.varve.storage.segment.BatchCursor;
import io.varve.storage.segment.ColdReads;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import io.varve.storage.segment.rewrite.ReservedSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which records of a pass are superseded. It reads the uncompacted keys into a {@link KeyMap}. If that overflows, it starts over at the log's
 * start with a {@link KeySpill}. Without the disk space for one, the pass ends at the first key that did not fit (H20).
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class KeySearch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeySearch.class);

    private enum Phase {
        MAP,
        SPILL,
        RESOLVE,
        DONE
    }

    private final LogState state;
    private final ColdReads reads;
    private final CompactionPlan plan;
    private final TransactionOutcomes outcomes;
    private final CompactionSpace space;
    private final ReservedSpace reserved;
    private final KeyMap latest;
    private final KeyHash hash = new KeyHash();
    private Phase phase = Phase.MAP;
    private @Nullable BatchCursor cursor;
    private @Nullable KeySpill spill;
    private long cleanRecords;
    private long dirtyRecords;
    private long decidedEndOffset;
    private long endOffset;
    private long logBytesRead;

    KeySearch(
            LogState state,
            ColdReads reads,
            CompactionPlan plan,
            CompactionRequest request,
            TransactionOutcomes outcomes) {
        this.state = state;
        this.reads = reads;
        this.plan = plan;
        this.outcomes = outcomes;
        space = request.space();
        reserved = new ReservedSpace(space);
        long keys = Math.min(request.keysMax(), plan.dirtyUntil() - plan.dirtyFrom() + CompactionRequest.KEYS_MIN);
        latest = new KeyMap(keys * CompactionRequest.BYTES_PER_KEY);
        endOffset = plan.dirtyUntil();
    }

    /** Counts the records of a batch, which determine the size of a spill. Call it for all headers of the log before {@link #begin}. */
    void count(ByteBuffer header, int at) {
        int records = Math.max(0, BatchHeader.recordCount(header, at));
        if (BatchHeader.nextOffset(header, at) <= plan.dirtyFrom()) {
            cleanRecords += records;
        } else if (BatchHeader.baseOffset(header, at) < plan.dirtyUntil()) {
            dirtyRecords += records;
        }
    }

    /** Begins to search the records below an offset up to which the outcomes of all transactions are known. */
    void begin(long decidedEnd) throws IOException {
        decidedEndOffset = decidedEnd;
        readFrom(plan.dirtyFrom());
    }

    private void readFrom(long offset) throws IOException {
        endOffset = decidedEndOffset;
        cursor = offset < endOffset ? BatchCursor.from(state, plan.segments(), offset, reads.finder()) : null;
    }

    /** Continues until about {@code maxBytes} were read and written, and returns whether the search is done. */
    boolean advance(long maxBytes) throws IOException {
        switch (phase) {
            case MAP -> {
                if (readKeys(maxBytes)) {
                    phase = endOffset < decidedEndOffset && beginSpill() ? Phase.SPILL : Phase.DONE;
                }
            }
            case SPILL -> {
                if (readKeys(maxBytes)) {
                    Objects.requireNonNull(spill).finishAdding(endOffset);
                    reserved.release(); // The file grows no further, and the disk's free space now accounts for it.
                    phase = Phase.RESOLVE;
                }
            }
            case RESOLVE -> {
                KeySpill spilled = Objects.requireNonNull(spill);
                if (spilled.resolve(latest, maxBytes)) {
                    endOffset = spilled.endOffset();
                    phase = Phase.DONE;
                }
            }
            case DONE -> {}
        }
        return phase == Phase.DONE;
    }

    private boolean readKeys(long maxBytes) throws IOException {
        BatchCursor batches = cursor;
        if (batches != null) {
            logBytesRead += batches.advance(maxBytes, this::noteKeys);
        }
        return batches == null || batches.isAtEnd();
    }

    /** Returns false at the end of the pass, which moves to the first key that does not fit. */
    private boolean noteKeys(ByteBuffer batch, int at) throws IOException {
        if (BatchHeader.baseOffset(batch, at) >= endOffset) {
            return false;
        }
        if (BatchHeader.isControl(batch, at) || outcomes.isAborted(batch, at)) { // T19
            return true;
        }
        KeySpill spilled = spill;
        try {
            KeyCursor records = KeyCursor.of(batch, at, LogCompaction.MAX_DECOMPRESSED_BYTES)
                    .checked();
            while (records.next()) {
                long offset = records.offset();
                if ((spilled == null && offset < plan.dirtyFrom()) || records.keyLength() == KeyCursor.NO_KEY) {
                    continue;
                }
                hash.of(records.memory(), records.keyAt(), records.keyLength());
                if (!(spilled == null ? latest.put(hash, offset) : spilled.add(hash, offset))) {
                    endOffset = Math.max(plan.dirtyFrom(), offset);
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

    /** Returns false if the disk has no room for a spill that reaches further than the map. */
    private boolean beginSpill() throws IOException {
        KeySpill.Layout layout = KeySpill.Layout.of(cleanRecords, dirtyRecords, latest, scratchBytesMax());
        long mappedRecords = Math.min(dirtyRecords - 1, endOffset - plan.dirtyFrom());
        if (layout.entries() <= cleanRecords + mappedRecords || !reserved.growTo(layout.fileBytes())) {
            return false;
        }
        latest.clear();
        spill = new KeySpill(state, layout, plan.dirtyFrom());
        readFrom(Math.max(plan.segments().get(0).baseOffset(), state.offsets.start()));
        return true;
    }

    /** H16: the scratch file takes at most half of the space, and never the space that the largest segment needs for its rewrite. */
    private long scratchBytesMax() {
        long room = space.reservableBytes();
        long largest =
                plan.segments().stream().mapToLong(Segment::sizeBytes).max().orElse(0);
        return largest > room ? room / 2 : Math.min(room / 2, room - largest);
    }

    /** Returns the offset at which the pass ends. */
    long endOffset() {
        return endOffset;
    }

    /** Returns a test of whether a later record has a record's key, once the search is done. Each test must be asked in offset order. */
    Predicate<KeyCursor> superseded() throws IOException {
        if (spill != null) {
            return spill.superseded();
        }
        return record -> {
            hash.of(record.memory(), record.keyAt(), record.keyLength());
            return latest.get(hash) > record.offset();
        };
    }

    long keys() {
        return spill == null ? latest.keys() : spill.keys();
    }

    long bytesRead() {
        return logBytesRead + (spill == null ? 0 : spill.bytesRead());
    }

    long bytesWritten() {
        return spill == null ? 0 : spill.bytesWritten();
    }

    /** Deletes the scratch file. */
    @Override
    public void close() throws IOException {
        try {
            if (spill != null) {
                spill.close();
            }
        } finally {
            reserved.release();
        }
    }
}
