// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the changes of one core, with one write in flight (Q3, Q4). Changes are numbered, and {@link #isStored} says whether one is committed together
 * with all earlier ones.
 */
final class StateWriter {
    /** Completes the head of a write. */
    interface HeadSource {
        /**
         * @param endOffset the highest end offset that the write may store
         * @param lastChange the write stores all changes up to this one
         */
        QueueHead.Builder head(long endOffset, long lastChange);
    }

    private static final long LINGER_MILLIS = 10;

    /** With the head and one page of the largest size, a write stays below 256 KiB. */
    private static final int PAGES_BYTES_MAX = 224 << 10;

    private static final int PAGE_KEY_BYTES = 1 << 10;

    private record Waiter(long change, Runnable action) {}

    private record Write(Map<Long, Long> pages, long lastChange, long endOffset, long sentMillis) {}

    private final CoreContext context;
    private final RunTable table;
    private final NavigableMap<Long, Long> changedPages = new TreeMap<>(); // with the first change that is not written
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private @Nullable Write inFlight;
    private @Nullable Error error;
    private long changes;
    private long storedChange;
    private long storedEndOffset;
    private long sequence;
    private long dueMillis = CoreContext.NEVER;
    private long retryMillis = Long.MIN_VALUE;
    private long confirmedSentMillis;

    StateWriter(CoreContext context, RunTable table) {
        this.context = context;
        this.table = table;
    }

    /** Sets the end offset below which the stored pages are complete. */
    void setStoredEndOffset(long offset) {
        storedEndOffset = offset;
    }

    /** Notes that the records in a range have changed. That alone starts no write. */
    void changed(long first, long last) {
        changes++;
        for (long page = Pages.of(first); page <= Pages.of(last); page++) {
            changedPages.putIfAbsent(page, changes);
        }
    }

    /** Asks for a write of all changes so far, and returns the change that stands for them. */
    long request(boolean isUrgent) {
        dueMillis = Math.min(dueMillis, context.steadyMillis + (isUrgent ? 0 : LINGER_MILLIS)); // Q3
        return ++changes;
    }

    /** Like {@link #request}, and runs an action when the changes are stored, unless the core closes first. */
    long whenStored(boolean isUrgent, Runnable action) {
        long change = request(isUrgent);
        waiters.addLast(new Waiter(change, action));
        return change;
    }

    boolean isStored(long change) {
        return change <= storedChange;
    }

    /** Returns when the latest confirmed write was sent. No later core had opened the state by then. */
    long confirmedSentMillis() {
        return confirmedSentMillis;
    }

    boolean isIdle() {
        return inFlight == null && dueMillis == CoreContext.NEVER;
    }

    @Nullable
    Error error() {
        return error;
    }

    long nextWakeMillis() {
        return inFlight == null ? Math.max(dueMillis, retryMillis) : CoreContext.NEVER;
    }

    void writeIfDue(long endOffset, HeadSource heads) {
        if (context.steadyMillis < nextWakeMillis()) {
            return;
        }
        SortedMap<Long, QueuePage> pages = new TreeMap<>();
        Map<Long, Long> taken = new HashMap<>();
        int bytes = 0;
        while (!changedPages.isEmpty()) { // Q3: lower pages first
            long number = changedPages.firstKey();
            QueuePage page = Pages.encode(number, table, context.settings.mode().storesLocks());
            bytes += page.getSerializedSize() + PAGE_KEY_BYTES;
            if (bytes > PAGES_BYTES_MAX && !pages.isEmpty()) {
                break;
            }
            pages.put(number, page);
            taken.put(number, changedPages.remove(number));
        }
        long lastChange = changes;
        long safeEndOffset = endOffset;
        if (changedPages.isEmpty()) {
            dueMillis = CoreContext.NEVER;
        } else { // Q3: the records of a page that is not stored yet would count as done.
            lastChange = Collections.min(changedPages.values()) - 1;
            safeEndOffset = Math.max(storedEndOffset, Math.min(endOffset, changedPages.firstKey() * Pages.OFFSETS));
        }
        inFlight = new Write(taken, lastChange, safeEndOffset, context.steadyMillis);
        context.port.write(
                heads.head(safeEndOffset, lastChange).setSequence(++sequence).build(), pages);
    }

    void onWritten() {
        Write write = Objects.requireNonNull(inFlight);
        inFlight = null;
        error = null;
        storedChange = Math.max(storedChange, write.lastChange());
        storedEndOffset = write.endOffset();
        confirmedSentMillis = write.sentMillis();
        while (!waiters.isEmpty() && isStored(waiters.getFirst().change())) {
            waiters.removeFirst().action().run();
        }
    }

    /** Nothing is rolled back: the next write has the same pages, with their newest contents (Q4). */
    void onWriteFailed(Error failure) {
        Objects.requireNonNull(inFlight).pages().forEach((page, change) -> changedPages.merge(page, change, Math::min));
        inFlight = null;
        error = failure;
        dueMillis = context.steadyMillis;
        retryMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
    }
}
