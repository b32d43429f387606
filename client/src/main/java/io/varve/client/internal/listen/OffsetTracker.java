// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import java.util.TreeSet;

/** Tracks the processed records of one partition during one assignment. <i>Thread-safe.</i> */
final class OffsetTracker {
    private final TreeSet<Long> open = new TreeSet<>(); // guarded by this, like the fields below
    private long next = -1;
    private int running;
    private boolean abandoned;

    synchronized void handedOut(long offset) {
        open.add(offset);
        next = offset + 1;
    }

    /** Registers a listener call, or returns false if the partition has been abandoned. */
    synchronized boolean begin() {
        if (!abandoned) {
            running++;
        }
        return !abandoned;
    }

    /** Notes that a listener call has returned or thrown. */
    synchronized void end() {
        running--;
        notifyAll();
    }

    synchronized void done(long offset) {
        open.remove(offset);
    }

    /** Returns the offset before which all records are processed, or -1 if none has been dispatched. */
    synchronized long position() {
        return open.isEmpty() ? next : open.first();
    }

    /** Prevents further listener calls. */
    synchronized void abandon() {
        abandoned = true;
    }

    synchronized boolean isAbandoned() {
        return abandoned;
    }

    /** Waits for listeners that have been called. Returns whether they have returned in time. */
    synchronized boolean awaitListeners(long deadlineNanos) throws InterruptedException {
        long left = deadlineNanos - System.nanoTime();
        while (running > 0 && left > 0) {
            wait(left / 1_000_000 + 1);
            left = deadlineNanos - System.nanoTime();
        }
        return running == 0;
    }
}
