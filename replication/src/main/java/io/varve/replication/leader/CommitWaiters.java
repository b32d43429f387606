// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AppendCompletion;
import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The appends of one epoch that wait until an end offset, the leader's own or the high watermark, has passed them.
 *
 * <p>Invariants: the end offsets in the queue increase from head to tail; every waiter is completed exactly once, and is not retained
 * afterwards. <i>Confined to the partition loop.</i>
 */
final class CommitWaiters {
    private static final class Waiter {
        final long baseOffset;
        final long endOffset;
        final long logAppendTimeMillis;
        final long deadlineNanos;
        final AppendCompletion completion;

        @Nullable
        Waiter next; // the next waiter in the queue

        Waiter(
                long baseOffset,
                long endOffset,
                long logAppendTimeMillis,
                long deadlineNanos,
                AppendCompletion completion) {
            this.baseOffset = baseOffset;
            this.endOffset = endOffset;
            this.logAppendTimeMillis = logAppendTimeMillis;
            this.deadlineNanos = deadlineNanos;
            this.completion = completion;
        }
    }

    private static final NavigableMap<Long, List<Waiter>> NO_DUPLICATES = Collections.emptyNavigableMap();

    // The waiters link themselves, because most of a node's thousands of partitions have none.
    private @Nullable Waiter first;
    private @Nullable Waiter last;
    /** The duplicates of batches that are in the queue or have timed out of it, by end offset. */
    private NavigableMap<Long, List<Waiter>> duplicates = NO_DUPLICATES;

    private boolean anyDeadline;
    private long earliestDeadlineNanos; // valid only while anyDeadline is set, because nanoTime has no origin

    /** Adds a waiter. A batch that does not end above the last waiter is a duplicate of an earlier batch. */
    void add(long baseOffset, long endOffset, long timeMillis, long deadlineNanos, AppendCompletion completion) {
        Waiter waiter = new Waiter(baseOffset, endOffset, timeMillis, deadlineNanos, completion);
        if (last == null || last.endOffset < endOffset) {
            addLast(waiter);
        } else {
            if (duplicates == NO_DUPLICATES) {
                duplicates = new TreeMap<>();
            }
            duplicates.computeIfAbsent(endOffset, any -> new ArrayList<>(1)).add(waiter);
        }
        noteDeadline(deadlineNanos);
    }

    /** Completes, in order, every waiter that ends at or below {@code endOffset}. */
    void completeUpTo(long endOffset, long logStartOffset) {
        for (Waiter head = first; head != null && head.endOffset <= endOffset; head = first) {
            completeDuplicatesBelow(head.endOffset, logStartOffset);
            removeFirst(head);
            complete(head, logStartOffset);
        }
        if (!duplicates.isEmpty()) {
            completeDuplicatesBelow(endOffset + 1, logStartOffset);
        }
        if (isEmpty()) {
            anyDeadline = false;
        }
    }

    private void completeDuplicatesBelow(long offset, long logStartOffset) {
        while (!duplicates.isEmpty() && duplicates.firstKey() < offset) {
            duplicates.pollFirstEntry().getValue().forEach(waiter -> complete(waiter, logStartOffset));
        }
    }

    private static void complete(Waiter waiter, long logStartOffset) {
        waiter.completion.onResult(
                new AppendResult.Appended(waiter.baseOffset, waiter.logAppendTimeMillis, logStartOffset));
    }

    /** Removes the waiters whose deadline has passed, and completes them as indeterminate. */
    void expire(long nowNanos, String partition) {
        if (!anyDeadline || earliestDeadlineNanos - nowNanos > 0) {
            return;
        }
        anyDeadline = false;
        List<Waiter> expired = new ArrayList<>();
        Waiter waiter = first;
        first = null;
        last = null;
        while (waiter != null) {
            Waiter next = waiter.next;
            waiter.next = null;
            if (!takeIfExpired(waiter, nowNanos, expired)) {
                addLast(waiter);
            }
            waiter = next;
        }
        if (!duplicates.isEmpty()) {
            duplicates.values().removeIf(same -> {
                same.removeIf(one -> takeIfExpired(one, nowNanos, expired));
                return same.isEmpty();
            });
        }
        for (Waiter one : expired) {
            one.completion.onResult(new AppendResult.Indeterminate(
                    RejectReason.REQUEST_TIMED_OUT,
                    "partition " + partition + ": the batch at offset " + one.baseOffset
                            + " was not acknowledged in time"));
        }
    }

    private boolean takeIfExpired(Waiter waiter, long nowNanos, List<Waiter> expired) {
        boolean isExpired = waiter.deadlineNanos - nowNanos <= 0;
        if (isExpired) {
            expired.add(waiter);
        } else {
            noteDeadline(waiter.deadlineNanos);
        }
        return isExpired;
    }

    /** Removes all waiters, and completes them as indeterminate (P5). */
    void failAll(RejectReason reason, String message) {
        AppendResult result = new AppendResult.Indeterminate(reason, message);
        for (Waiter head = first; head != null; head = first) {
            removeFirst(head);
            head.completion.onResult(result);
        }
        while (!duplicates.isEmpty()) {
            duplicates.pollFirstEntry().getValue().forEach(waiter -> waiter.completion.onResult(result));
        }
        anyDeadline = false;
    }

    boolean isEmpty() {
        return first == null && duplicates.isEmpty();
    }

    private void addLast(Waiter waiter) {
        if (last == null) {
            first = waiter;
        } else {
            last.next = waiter;
        }
        last = waiter;
    }

    private void removeFirst(Waiter head) {
        first = head.next;
        head.next = null; // A dead waiter in the old generation would keep its successor alive.
        if (first == null) {
            last = null;
        }
    }

    private void noteDeadline(long deadlineNanos) {
        if (!anyDeadline || deadlineNanos - earliestDeadlineNanos < 0) {
            anyDeadline = true;
            earliestDeadlineNanos = deadlineNanos;
        }
    }
}
