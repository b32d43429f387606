// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Consecutive unfinished records with the same state. Only {@link RunTable} changes a run, because its indexes are sorted by these fields. */
final class Run {
    enum State {
        AVAILABLE,
        DELAYED,
        ACQUIRED,
        DEAD,
        DONE
    }

    /** Whether an earlier record of the same key is unfinished (Q15). */
    enum Order {
        FREE,
        BLOCKED,
        /** The keys have not been read since the state was loaded. */
        UNSCANNED
    }

    /**
     * The lock on acquired records.
     *
     * @param holder null for a lock that an earlier leader granted (Q8)
     * @param deadlineMillis on the monotonic clock; {@link CoreContext#NEVER} until the records are delivered
     */
    record Lock(@Nullable Worker holder, Receipt receipt, int millis, long deadlineMillis) {
        boolean isDelivered() {
            return deadlineMillis != CoreContext.NEVER;
        }
    }

    long first;
    long last;
    State state = State.AVAILABLE;
    Order order = Order.FREE;
    int failures;
    boolean wasAbandoned; // The latest failure may have been a crash of the worker. This is not stored.
    long dueMillis; // on the wall clock; 0 unless the run is delayed

    @Nullable
    Lock lock;

    String reason = "";
    long keyHash; // not 0 only for a single record of an ordered queue

    @Nullable
    Run nextOfKey;

    Run(long first, long last) {
        this.first = first;
        this.last = last;
    }

    long count() {
        return last - first + 1;
    }

    /** Whether the records are available or delayed. */
    boolean isWaiting() {
        return state == State.AVAILABLE || state == State.DELAYED;
    }

    Lock lock() {
        return Objects.requireNonNull(lock);
    }
}
