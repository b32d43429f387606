// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the logs that received the most recent batches of a directory. It divides the batches into windows of equal size, and needs no clock.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ActiveLogs {
    /** The window of a log that has not received a batch. */
    public static final long NEVER = -1;

    static final int WINDOW_BATCHES = 1024;

    private final AtomicLong batches = new AtomicLong();
    private long window; // guarded by this
    private int inWindow; // guarded by this
    private int inPreviousWindow; // guarded by this
    private volatile int count; // volatile: read without the lock

    ActiveLogs() {}

    /** Counts a batch, and returns its window. The log passes that value with its next batch. */
    public long countBatch(long previousWindow) {
        long current = batches.getAndIncrement() / WINDOW_BATCHES;
        if (current != previousWindow) {
            countLog(current);
        }
        return current;
    }

    private synchronized void countLog(long current) {
        if (current > window) {
            window = current;
            inPreviousWindow = inWindow;
            inWindow = 0;
        }
        inWindow++;
        count = Math.max(inWindow, inPreviousWindow);
    }

    public long batches() {
        return batches.get();
    }

    int count() {
        return count;
    }
}
