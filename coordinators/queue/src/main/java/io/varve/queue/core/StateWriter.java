// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.v1.Error;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Stores the changes of one core, with one write in flight (Q3, Q4). Changes are numbered, and {@link #isStored} says whether one is committed together
 * with all earlier ones. The pages that have changed up to one moment are a <i>round</i>. A large round takes several writes, and is finished before the
 * next begins, so that busy pages cannot starve others.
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

    private record Write(Set<Long> pages, long lastChange, long endOffset, long sentMillis) {}

    private final CoreContext context;
    private final RunTable table;
    private final NavigableSet<Long> changedPages = new TreeSet<>(); // since the round began
    private final NavigableSet<Long> roundPages = new TreeSet<>(); // those that are not sent yet
    private final PageBitmaps bitmaps = new PageBitmaps();
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private @Nullable Write inFlight;
    private @Nullable Error error;
    private long changes;
    private long roundChange;
    private long roundEndOffset;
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
        for (long page = Pages.of(first); page <= Pages.of(last); page++) {
            changedPages.add(page);
            bitmaps.discard(page);
        }
    }

    /** Like {@link #changed}, for records that are done. */
    void finished(long first, long last) {
        for (long page = Pages.of(first); page <= Pages.of(last); page++) {
            changedPages.add(page);
            bitmaps.done(page, first, last);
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
        return inFlight == null && dueMillis == CoreContext.NEVER && roundPages.isEmpty();
    }

    int unwrittenPages() {
        return changedPages.size() + roundPages.size();
    }

    @Nullable
    Error error() {
        return error;
    }

    long nextWakeMillis() {
        if (inFlight != null) {
            return CoreContext.NEVER;
        }
        return roundPages.isEmpty() ? Math.max(dueMillis, retryMillis) : context.steadyMillis;
    }

    void writeIfDue(long endOffset, HeadSource heads) {
        if (context.steadyMillis < nextWakeMillis()) {
            return;
        }
        if (roundPages.isEmpty()) {
            roundPages.addAll(changedPages);
            changedPages.clear();
            roundChange = changes;
            roundEndOffset = endOffset;
            dueMillis = CoreContext.NEVER;
        }
        SortedMap<Long, QueuePage> pages = new TreeMap<>();
        Set<Long> written = new HashSet<>();
        int bytes = 0;
        while (!roundPages.isEmpty()) { // Q3: lower pages first
            long number = roundPages.first();
            QueuePage bitmap = table.hasAny(table.all, number * Pages.OFFSETS, (number + 1) * Pages.OFFSETS - 1)
                    ? bitmaps.encode(number)
                    : null;
            QueuePage page = bitmap != null
                    ? bitmap
                    : Pages.encode(number, table, context.settings.mode().storesLocks());
            bytes += page.getSerializedSize() + PAGE_KEY_BYTES;
            if (bytes > PAGES_BYTES_MAX && !pages.isEmpty()) {
                break;
            }
            if (bitmap != null) {
                pages.put(PageBitmaps.numberOf(number), bitmap);
            } else {
                addPage(number, page, pages);
            }
            written.add(number);
            roundPages.remove(number);
        }
        long lastChange = roundChange;
        long safeEndOffset = roundEndOffset;
        if (!roundPages.isEmpty()) { // Q3: the records of a page that is not stored yet would count as done.
            lastChange = storedChange;
            safeEndOffset = Math.max(storedEndOffset, Math.min(roundEndOffset, roundPages.first() * Pages.OFFSETS));
        }
        inFlight = new Write(written, lastChange, safeEndOffset, context.steadyMillis);
        context.port.write(
                heads.head(safeEndOffset, lastChange).setSequence(++sequence).build(), pages);
    }

    private void addPage(long number, QueuePage page, SortedMap<Long, QueuePage> pages) {
        pages.put(number, page);
        bitmaps.discard(number);
        // Q1: the same write deletes the page's bitmap, which would otherwise make a redriven record done (I41).
        pages.put(PageBitmaps.numberOf(number), QueuePage.getDefaultInstance());
        bitmaps.stored(number, page);
    }

    void onWritten() {
        Write write = Objects.requireNonNull(inFlight);
        inFlight = null;
        error = null;
        storedChange = write.lastChange();
        storedEndOffset = write.endOffset();
        confirmedSentMillis = write.sentMillis();
        while (!waiters.isEmpty() && isStored(waiters.getFirst().change())) {
            waiters.removeFirst().action().run();
        }
    }

    /** Nothing is rolled back: the next write has the same pages, with their newest contents (Q4). */
    void onWriteFailed(Error failure) {
        changedPages.addAll(Objects.requireNonNull(inFlight).pages());
        changedPages.addAll(roundPages);
        changedPages.forEach(bitmaps::discard); // A bitmap needs its page to be stored.
        roundPages.clear();
        inFlight = null;
        error = failure;
        dueMillis = context.steadyMillis;
        retryMillis = context.steadyMillis + CoreContext.RETRY_MILLIS;
    }
}
