// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.queue.core.QueueObserver.Outcome;
import java.util.List;

/** Reads unfinished records again, for a retry or to learn their keys, with one short read in flight (Q10, Q15). */
final class RetryReader {
    private static final long NONE = -1;
    private static final int SCAN_BYTES = 1 << 20;

    /** A read covers the following ready records too if they lie within this many offsets. */
    private static final int NEAR_OFFSETS = 64;

    private static final int NEAR_BYTES = 256 << 10;
    private static final int SINGLE_BYTES = 16 << 10;

    private final CoreContext context;
    private final RunTable table;
    private final Transitions transitions;
    private final BatchCache cache;
    private long readOffset = NONE;
    private long sweptOffset; // where the latest read ended
    private long failedOffset = NONE;
    private long retryMillis = Long.MIN_VALUE;

    RetryReader(CoreContext context, RunTable table, Transitions transitions, BatchCache cache) {
        this.context = context;
        this.table = table;
        this.transitions = transitions;
        this.cache = cache;
    }

    /**
     * Returns whether a read is in flight that is likely to succeed.
     *
     * @param isStarved whether a worker waits although it was offered all records in the cache
     */
    boolean readIfNeeded(boolean isStarved) {
        if (readOffset == NONE && context.steadyMillis >= retryMillis) {
            if (!table.unscanned.isEmpty()) {
                read(table.unscanned.first().first, SCAN_BYTES);
            } else {
                readReady(isStarved);
            }
        }
        return readOffset != NONE && failedOffset == NONE;
    }

    /**
     * While workers wait, the reads sweep the log in one direction. Records that keep becoming due at low offsets then cannot starve the others, and each
     * read serves more records the further the core is behind. After a failure the following records come first too, so that one damaged batch does not
     * stop all retries.
     */
    private void readReady(boolean isStarved) {
        long from = Math.max(failedOffset + 1, isStarved ? sweptOffset : 0);
        long offset = firstUncached(from, isStarved);
        if (offset == NONE && from > 0) {
            offset = firstUncached(0, isStarved);
        }
        if (offset != NONE) {
            read(offset, table.hasAny(table.ready, offset + 1, offset + NEAR_OFFSETS) ? NEAR_BYTES : SINGLE_BYTES);
        }
    }

    private long firstUncached(long from, boolean skipsCached) {
        long offset = from;
        for (Run run = table.from(table.ready, offset); run != null; run = table.from(table.ready, offset)) {
            offset = Math.max(offset, run.first);
            QueueBatch batch = cache.from(offset);
            if (batch == null || batch.baseOffset() > offset) {
                return offset;
            } else if (!skipsCached) {
                break;
            }
            offset = batch.lastOffset() + 1;
        }
        return NONE;
    }

    private void read(long offset, int maxBytes) {
        readOffset = offset;
        context.port.read(offset, maxBytes);
    }

    long nextWakeMillis() {
        return context.ifAhead(retryMillis);
    }

    /** Takes the references to the batches. */
    void onRead(List<? extends QueueBatch> batches) {
        long start = readOffset;
        readOffset = NONE;
        long position =
                batches.isEmpty() ? start : Math.min(start, batches.get(0).baseOffset());
        for (QueueBatch batch : batches) {
            if (batch.contents() instanceof BatchContents.Scanned scanned) {
                position = match(batch, scanned, position);
            } else if (batch.contents() != BatchContents.Whole.NONE) {
                vanish(position, batch.baseOffset() - 1);
                position = Math.max(position, batch.lastOffset() + 1);
                if (batch.contents() == BatchContents.Whole.UNREADABLE) {
                    waiting(batch.baseOffset(), batch.lastOffset())
                            .forEach(run -> transitions.kill(run, Outcome.UNREADABLE, HeadReader.UNREADABLE));
                }
            }
            vanish(position, batch.lastOffset());
            position = Math.max(position, batch.lastOffset() + 1);
            cache.offer(batch);
        }
        sweptOffset = position;
        failedOffset = position <= start ? start : NONE;
        if (failedOffset != NONE) {
            retryMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
        }
        table.endScan(start, position - 1);
    }

    /** Compares the runs with the records of a batch from a position on, and returns the offset after its last record. */
    private long match(QueueBatch batch, BatchContents.Scanned scanned, long from) {
        long position = from;
        for (int i = 0; i < scanned.offsetDeltas().length; i++) {
            long offset = batch.baseOffset() + scanned.offsetDeltas()[i];
            if (offset < position) {
                continue;
            }
            vanish(position, offset - 1);
            position = offset + 1;
            if (!table.unscanned.isEmpty() && table.hasAny(table.unscanned, offset, offset)) {
                table.setKey(table.cut(offset, offset).get(0), scanned.keyHashes()[i]); // Q15
            }
        }
        return position;
    }

    /** The log no longer has these offsets (Q17). An acquired record waits for its worker, and a dead one for its copy. */
    private void vanish(long first, long last) {
        if (first <= last) {
            waiting(first, last).forEach(run -> transitions.finish(run, Outcome.VANISHED));
        }
    }

    private List<Run> waiting(long first, long last) {
        return table.cut(first, last).stream().filter(Run::isWaiting).toList();
    }
}
