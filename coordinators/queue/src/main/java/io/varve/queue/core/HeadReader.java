// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.queue.core.QueueObserver.Outcome;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Reads the records that the queue has not seen yet, and turns them into runs, within the bounds of Q9. */
final class HeadReader {
    static final String UNREADABLE = "the record's batch could not be parsed";

    /** These bound the pages of long runs. A batch's header alone says how many records it has, and can claim billions. */
    private static final long UNFINISHED_RECORDS_MAX = 1 << 22;

    private static final int UNWRITTEN_PAGES_MAX = 8_192;

    private static final long CREDIT_BYTES_IF_SHORT = 64 << 10;
    private static final long CREDIT_BYTES_MIN = 256 << 10;
    private static final long CREDIT_BYTES_MAX = 2 << 20;

    private final CoreContext context;
    private final RunTable table;
    private final StateWriter writer;
    private final Transitions transitions;
    private final BatchCache cache;
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>(); // by the first offset that was read in each
    private long endOffset;
    private int reader;
    private boolean isOpen;
    private long creditBytes;
    private long retryMillis = Long.MIN_VALUE;

    HeadReader(CoreContext context, RunTable table, StateWriter writer, Transitions transitions, BatchCache cache) {
        this.context = context;
        this.table = table;
        this.writer = writer;
        this.transitions = transitions;
        this.cache = cache;
    }

    /** Returns the offset after the last record that was read. */
    long endOffset() {
        return endOffset;
    }

    /** Returns the leader epoch of the last record that was read before an offset, or 0 if it is unknown. */
    int epochBefore(long offset) {
        Map.Entry<Long, Integer> entry = epochs.lowerEntry(offset);
        return entry == null ? 0 : entry.getValue();
    }

    /** Continues at another offset. */
    void seek(long offset, int lastReadEpoch) {
        close();
        endOffset = offset;
        epochs.clear();
        epochs.put(offset - 1, lastReadEpoch);
    }

    /** Whether the records after {@link #endOffset} arrive without a further request, if there are any. */
    boolean isReading() {
        return isOpen && creditBytes > 0;
    }

    /** Whether an event comes from the reader that is open now. */
    boolean isCurrent(int number) {
        return isOpen && number == reader;
    }

    /** Returns the bound of Q9 that stops reading, if there is one. */
    QueueStatus.Cause bound() {
        if (table.all.size() >= context.settings.maxPending() || table.unfinishedRecords() >= UNFINISHED_RECORDS_MAX) {
            return QueueStatus.Cause.PENDING_LIMIT;
        }
        return table.isNodeFull() ? QueueStatus.Cause.NODE_LIMIT : QueueStatus.Cause.NONE;
    }

    private boolean hasRoom() {
        if (writer.unwrittenPages() >= UNWRITTEN_PAGES_MAX) {
            writer.request(false);
            return false;
        }
        return bound() == QueueStatus.Cause.NONE;
    }

    void open() {
        if (!isOpen && context.steadyMillis >= retryMillis) {
            isOpen = true;
            creditBytes = 0;
            context.port.openHead(++reader, endOffset, epochBefore(endOffset)); // Q18
        }
    }

    /** Keeps the reader's credit at about twice what workers took in their latest turn. */
    void readMore(long grantedBytes) {
        if (!hasRoom()) {
            return;
        }
        open();
        long target = context.port.isMemoryShort()
                ? CREDIT_BYTES_IF_SHORT
                : Math.max(CREDIT_BYTES_MIN, Math.min(2 * grantedBytes, CREDIT_BYTES_MAX));
        if (isOpen && creditBytes <= target / 2) {
            context.port.addHeadCredit(target - creditBytes);
            creditBytes = target;
        }
    }

    void close() {
        if (isOpen) {
            isOpen = false;
            context.port.closeHead();
        }
    }

    void closeAndRetryLater() {
        close();
        retryMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
    }

    long nextWakeMillis() {
        return context.ifAhead(retryMillis);
    }

    /** Takes the references to the batches. At a bound it closes the reader, and the rest is read again later (Q9). */
    void admit(List<? extends QueueBatch> batches) {
        for (QueueBatch batch : batches) {
            creditBytes -= batch.sizeBytes();
            if (isOpen && batch.lastOffset() >= endOffset) {
                admit(batch);
                cache.offer(batch);
            } else {
                batch.release();
            }
        }
    }

    private void admit(QueueBatch batch) {
        long first = Math.max(endOffset, batch.baseOffset());
        long end = batch.lastOffset() + 1;
        BatchContents contents = batch.contents();
        if (contents == BatchContents.Whole.NONE) { // Q17, Q19
            writer.request(false);
        } else if (!hasRoom()) {
            end = first;
        } else if (contents instanceof BatchContents.Scanned scanned) {
            end = admit(batch, scanned, first);
        } else {
            end = Math.min(end, first + UNFINISHED_RECORDS_MAX - table.unfinishedRecords());
            if (contents == BatchContents.Whole.ALL) {
                table.append(first, end - 1, 0, 0);
            } else {
                Run run = new Run(first, end - 1);
                table.add(run);
                transitions.kill(run, Outcome.UNREADABLE, UNREADABLE); // Q10
            }
        }
        if (end > first) {
            if (contents != BatchContents.Whole.NONE) {
                writer.changed(first, end - 1);
            }
            if (epochBefore(end) != batch.leaderEpoch()) {
                epochs.put(first, batch.leaderEpoch());
            }
            endOffset = end;
        }
        if (end <= batch.lastOffset()) {
            close();
        }
    }

    /** Returns the offset after the last record that was admitted. */
    private long admit(QueueBatch batch, BatchContents.Scanned scanned, long first) {
        for (int i = 0; i < scanned.offsetDeltas().length; i++) {
            long offset = batch.baseOffset() + scanned.offsetDeltas()[i];
            if (offset < first) {
                continue;
            }
            if (bound() != QueueStatus.Cause.NONE) {
                return offset;
            }
            long dueMillis = scanned.dueMillis()[i] > context.wallMillis ? scanned.dueMillis()[i] : 0; // Q14
            table.append(offset, offset, dueMillis, scanned.keyHashes()[i]);
            if (dueMillis != 0) {
                writer.request(false); // Nothing else may cause a write for a long time.
            }
        }
        return batch.lastOffset() + 1;
    }
}
