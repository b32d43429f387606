// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.listen;

import io.varve.client.OffsetAndMetadata;
import io.varve.client.TopicPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Tracks the processed records of one partition during one assignment. <i>Thread-safe.</i> */
final class OffsetTracker {
    private final CompletableFuture<Void> idle = new CompletableFuture<>();
    private final TreeSet<Long> open = new TreeSet<>(); // guarded by this, like the fields below
    private long next = -1;
    private int running;
    private volatile boolean abandoned; // volatile: read without the lock after each call

    /** Returns the offsets to commit, as a new map. Each tracker must have a position. */
    static Map<TopicPartition, OffsetAndMetadata> positions(Map<TopicPartition, OffsetTracker> trackers) {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        trackers.forEach((partition, tracker) -> positions.put(partition, OffsetAndMetadata.of(tracker.position())));
        return positions;
    }

    synchronized void handedOut(long offset) {
        open.add(offset);
        next = offset + 1;
    }

    /** Notes that the partition has no further record before this offset. */
    synchronized void passed(long offset) {
        next = offset;
    }

    /** Registers a listener call, or returns false if the partition has been abandoned. */
    synchronized boolean begin() {
        if (!abandoned) {
            running++;
        }
        return !abandoned;
    }

    /** Notes that a listener call has returned or thrown. */
    void end() {
        synchronized (this) {
            running--;
        }
        completeIfIdle();
    }

    synchronized void done(long offset) {
        open.remove(offset);
    }

    /** Returns the offset before which all records are processed, or -1 if none has been dispatched. */
    synchronized long position() {
        return open.isEmpty() ? next : open.first();
    }

    /** Prevents further listener calls. The future completes when the running ones have ended. */
    CompletableFuture<Void> abandon() {
        synchronized (this) {
            abandoned = true;
        }
        completeIfIdle();
        return idle;
    }

    boolean isAbandoned() {
        return abandoned;
    }

    private void completeIfIdle() {
        if (abandoned && isIdle()) {
            idle.complete(null); // Dependent stages must not run under the lock.
        }
    }

    synchronized boolean isIdle() {
        return running == 0;
    }
}
