// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.queue.core.Dispatcher.Shortage;
import io.varve.queue.core.QueueObserver.Outcome;
import java.util.List;

/** Reads unfinished records again, for a retry or to learn their keys, in waves of short reads (Q10, Q15). */
final class RetryReader {
    private static final long NONE = -1;
    private static final int SCAN_BYTES = 1 << 20;

    private static final int MIN_READ_BYTES = 16 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;
    /** A wave ends with the read that reaches this size, which leaves most of the cache to earlier waves. */
    private static final int WAVE_BYTES = 1 << 20;
    /** While records keep becoming due, waves begin at most this often, so that their records share reads, grants and acknowledgements. */
    private static final long WAVE_INTERVAL_MILLIS = 25;

    private final CoreContext context;
    private final RunTable table;
    private final Transitions transitions;
    private final BatchCache cache;
    private int readsInFlight;
    private boolean hasWaveFailed;
    private boolean isSweepComplete; // whether the latest wave reached the highest ready record
    private long nextWaveMillis = Long.MIN_VALUE;
    private int batchBytes = WAVE_BYTES; // the largest batch, halved with each wave
    private long offsetBytes = WAVE_BYTES; // the size of each offset in the latest batch
    private long sweptOffset; // where the latest wave ended
    private long failedOffset = NONE;
    private long retryMillis = Long.MIN_VALUE;

    RetryReader(CoreContext context, RunTable table, Transitions transitions, BatchCache cache) {
        this.context = context;
        this.table = table;
        this.transitions = transitions;
        this.cache = cache;
    }

    /** Returns whether a read is in flight that is likely to succeed. */
    boolean readIfNeeded(Shortage shortage) {
        if (readsInFlight == 0 && context.steadyMillis >= retryMillis) {
            hasWaveFailed = false;
            if (!table.unscanned.isEmpty()) {
                read(table.unscanned.first().first, SCAN_BYTES);
            } else if (context.steadyMillis >= nextWaveMillis) {
                readReady(shortage);
            }
        }
        return readsInFlight > 0 && failedOffset == NONE;
    }

    /**
     * While workers wait, the reads sweep the log in one direction. Records that keep becoming due at low offsets then cannot starve the others, and each
     * read serves more records the further the core is behind. After a failure the following records come first too, so that one damaged batch does not
     * stop all retries.
     */
    private void readReady(Shortage shortage) {
        boolean isStarved = shortage != Shortage.NONE;
        long from = Math.max(failedOffset + 1, isStarved && !isSweepComplete ? sweptOffset : 0);
        long offset = firstUncached(from, isStarved, shortage);
        if (offset == NONE && from > 0) {
            offset = firstUncached(0, isStarved, shortage);
        }
        boolean mayReadSeveral = isStarved && failedOffset == NONE && !context.port.isMemoryShort();
        int leastBytes = Math.max(MIN_READ_BYTES, batchBytes);
        sweptOffset = offset == NONE ? sweptOffset : offset;
        long waveBytes = 0;
        while (offset != NONE && waveBytes < (mayReadSeveral ? WAVE_BYTES : 1)) {
            long last = lastNearby(offset, leastBytes);
            // The two records may lie at the far ends of their batches.
            long bytes = last == offset ? leastBytes : (last - offset) * offsetBytes + 2L * leastBytes;
            read(offset, (int) Math.min(bytes, MAX_READ_BYTES));
            waveBytes += bytes;
            offset = firstUncached(last + 1, true, shortage);
        }
        isSweepComplete = offset == NONE;
        batchBytes -= waveBytes > 0 ? batchBytes / 2 : 0;
        boolean isMoreDueSoon =
                !table.delayed.isEmpty() && table.delayed.first().dueMillis - context.wallMillis < WAVE_INTERVAL_MILLIS;
        if (mayReadSeveral && waveBytes > 0 && waveBytes < WAVE_BYTES && isMoreDueSoon) {
            nextWaveMillis = context.steadyMillis + WAVE_INTERVAL_MILLIS;
        }
    }

    /** Returns the last ready offset that one read from this offset should cover, because no gap before it is longer than the smallest read. */
    private long lastNearby(long offset, int leastBytes) {
        long maxGap = leastBytes / offsetBytes;
        long limit = offset + Math.max(0, MAX_READ_BYTES - 2L * leastBytes) / offsetBytes;
        long last = offset;
        for (Run run = table.from(table.ready, last + 1);
                run != null && run.first <= last + maxGap && last < limit;
                run = table.from(table.ready, last + 1)) {
            last = Math.min(run.last, limit);
        }
        return last;
    }

    private long firstUncached(long from, boolean skipsCached, Shortage shortage) {
        long offset = from;
        for (Run run = table.from(table.ready, offset); run != null; run = table.from(table.ready, offset)) {
            if (shortage.excludes(run)) { // Q10: a full cache would drop its batch, which would be read again at once.
                offset = run.last + 1;
                continue;
            }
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
        readsInFlight++;
        context.port.read(offset, maxBytes);
    }

    long nextWakeMillis() {
        return Math.min(context.ifAhead(retryMillis), context.ifAhead(nextWaveMillis));
    }

    /** Takes the references to the batches. */
    void onRead(long start, List<? extends QueueBatch> batches) {
        readsInFlight--;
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
            if (batch.contents() != BatchContents.Whole.NONE) {
                batchBytes = Math.max(batch.sizeBytes(), batchBytes);
                offsetBytes = Math.max(1, batch.sizeBytes() / (batch.lastOffset() - batch.baseOffset() + 1));
            }
            cache.offer(batch);
        }
        sweptOffset = Math.max(sweptOffset, position);
        if (position <= start) {
            hasWaveFailed = true;
            failedOffset = start;
            retryMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
        } else if (!hasWaveFailed) {
            failedOffset = NONE;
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
