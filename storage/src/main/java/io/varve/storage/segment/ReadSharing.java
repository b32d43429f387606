// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which reads of one log are worth caching, and lets readers of the same offset take turns, so that only the first reads the file. A
 * lone reader caches nothing, and therefore evicts nothing. <i>Thread-safe.</i>
 */
final class ReadSharing {
    /** For how many file reads a log is cached after the last sign of a second reader. */
    private static final int CACHED_READS = 64;

    /** The cache key of a segment's bytes, which change only when the log is truncated. Compaction and recovery create new segments. */
    record Source(Segment segment, int truncationStamp) {}

    // Guarded by this.
    private final List<Long> offsetsInFlight = new ArrayList<>();
    private long lastBaseOffset = -1; // of the segment that was read last
    private long lastPosition;
    private int readsToCache;

    /** Waits until no other thread is reading at this offset. {@link #end} must follow. */
    synchronized void begin(long offset) throws InterruptedIOException {
        while (offsetsInFlight.contains(offset)) {
            foundSecondReader();
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for another read of offset " + offset);
            }
        }
        offsetsInFlight.add(offset);
    }

    synchronized void end(long offset) {
        offsetsInFlight.remove(Long.valueOf(offset));
        notifyAll();
    }

    synchronized void foundSecondReader() {
        readsToCache = CACHED_READS;
    }

    /** Records a file read, and returns whether to cache it. A read at most {@code reachBytes} behind the previous one is a second reader's. */
    synchronized boolean recordRead(Segment segment, long position, long reachBytes) {
        readsToCache = Math.max(0, readsToCache - 1);
        if (segment.baseOffset() == lastBaseOffset
                && position <= lastPosition
                && lastPosition - position <= reachBytes) {
            foundSecondReader();
        }
        lastBaseOffset = segment.baseOffset();
        lastPosition = position;
        return readsToCache > 0;
    }
}
