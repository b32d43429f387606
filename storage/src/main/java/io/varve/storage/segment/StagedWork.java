// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.IoPool;
import io.varve.storage.IoPool.Step;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work queue of one log's I/O task: chunks and epochs from the partition loop, and changes from any thread. It keeps one run of the
 * task scheduled while there is work. Its lock is held only briefly, and never during I/O.
 *
 * <p><i>Thread-safe.</i>
 */
final class StagedWork {
    /** The maximum number of buffers in one writev call. */
    private static final int MAX_GROUP_CHUNKS = 1024;

    private static final long MAX_GROUP_BYTES = 16 << 20;

    private final IoPool ioPool;
    private final LogWriter task;
    private final ArrayDeque<Object> queue = new ArrayDeque<>(0); // guarded by this; Chunk, EpochEntry or Change
    private boolean scheduled; // guarded by this
    private boolean refusing; // guarded by this
    private long chunkBytes; // guarded by this

    StagedWork(IoPool ioPool, LogWriter task) {
        this.ioPool = ioPool;

        this.task = task;
    }

    /** Queues a chunk and takes over the caller's reference. Returns false, and leaves the reference with the caller, if chunks are refused. */
    boolean stage(Chunk chunk) {
        Step first;
        synchronized (this) {
            if (refusing) {
                return false;
            }
            queue.add(chunk);
            chunkBytes += chunk.sizeBytes();
            if (scheduled) {
                return true;
            }
            scheduled = true;
            first = step();
        }
        if (!task.deferGroup()) {
            ioPool.execute(first, task);
        }
        return true;
    }

    /** Queues the start of an epoch. It does not schedule the task, because the entry is not needed before the epoch's first chunk. */
    synchronized void stage(EpochEntry epoch) {
        if (!refusing) {
            queue.add(epoch);
        }
    }

    void enqueue(Change<?> change) {
        Step first;
        synchronized (this) {
            queue.add(change);
            if (scheduled) {
                return;
            }
            scheduled = true;
            first = step();
        }

        ioPool.execute(first, task);
    }

    /** Returns the kind of the task's next step. */
    private Step step() { // holds this
        Object next = queue.peek();
        return next instanceof Change<?> change ? change.step() : next instanceof EpochEntry ? Step.EPOCH : Step.WRITE;
    }

    /** Moves the next chunks into {@code group}, or returns the epoch or change that comes before any. */
    synchronized @Nullable Object next(List<Chunk> group) {
        nextChunks(group);
        return group.isEmpty() ? queue.poll() : null;
    }

    /** Moves the next chunks into {@code group}, unless an epoch or a change comes before them. */
    synchronized void nextChunks(List<Chunk> group) {
        long bytes = 0;
        while (queue.peek() instanceof Chunk chunk
                && group.size() < MAX_GROUP_CHUNKS
                && (group.isEmpty() || bytes + chunk.sizeBytes() <= MAX_GROUP_BYTES)) {
            bytes += chunk.sizeBytes();
            group.add(chunk);
            queue.remove();
        }
    }

    synchronized void written(long bytes) {
        chunkBytes -= bytes;
    }

    /** Ends the task's run and returns true if the queue is empty. */
    synchronized boolean finished() {
        scheduled = !queue.isEmpty();
        return !scheduled;
    }

    /** Schedules the task again, behind the tasks of other logs. {@code flush} means that its next step is the flush of a group. */
    void reschedule(boolean flush) {
        Step next;
        synchronized (this) {
            next = flush ? Step.FLUSH : step();
        }
        ioPool.execute(next, task);
    }

    synchronized long chunkBytes() {
        return chunkBytes;
    }

    /** Drops the queued chunks and epochs, and refuses new ones until {@link #accept}. Queued changes are kept. */
    void refuse() {
        synchronized (this) {
            refusing = true;
            for (Iterator<Object> all = queue.iterator(); all.hasNext(); ) {
                Object work = all.next();
                if (work instanceof Chunk chunk) {
                    chunkBytes -= chunk.sizeBytes();
                    chunk.release();
                }
                if (!(work instanceof Change<?>)) {
                    all.remove();
                }
            }
        }
    }

    synchronized void accept() {
        refusing = false;
    }
}
