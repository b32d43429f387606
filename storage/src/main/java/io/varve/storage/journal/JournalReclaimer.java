// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogId;
import io.varve.storage.journal.Journal.Logs;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes logs flush their segments in the background, so that full journal files can be reused. Several flushes are in flight at once: one
 * at a time, a thousand logs would queue in the I/O pool a thousand times, and the journal would fill up meanwhile.
 *
 * <p><i>Thread-safe.</i>
 */
final class JournalReclaimer {
    private static final int MAX_IN_FLIGHT = 32;

    private final Logs logs;
    private final Iterator<Map.Entry<LogId, Long>> remaining; // guarded by this
    private final Consumer<@Nullable Throwable> onComplete;
    private int inFlight; // guarded by this
    private boolean completed; // guarded by this
    private @Nullable Throwable failure; // guarded by this; once it is set, no more flushes start

    /**
     * @param ends the offset up to which each log must be flushed
     * @param onComplete called once, with the first failure or null
     */
    JournalReclaimer(Logs logs, Map<LogId, Long> ends, Consumer<@Nullable Throwable> onComplete) {
        this.logs = logs;
        this.remaining = ends.entrySet().iterator();
        this.onComplete = onComplete;
    }

    /** Starts as many flushes as the limit allows. A flush that completes later calls this method again. */
    void startFlushes() {
        for (Map.Entry<LogId, Long> next = next(); next != null; next = next()) {
            CompletableFuture<Void> flush = logs.flush(next.getKey(), next.getValue());
            if (flush.isDone()) { // avoids recursion, which could be thousands of calls deep
                flush.whenComplete((done, cause) -> flushed(cause));
            } else {
                var unused = flush.whenComplete((done, cause) -> {
                    flushed(cause);
                    startFlushes();
                });
            }
        }
        if (tryComplete()) {
            onComplete.accept(failure());
        }
    }

    private synchronized Map.@Nullable Entry<LogId, Long> next() {
        if (failure != null || inFlight == MAX_IN_FLIGHT || !remaining.hasNext()) {
            return null;
        }
        inFlight++;
        return remaining.next();
    }

    private synchronized void flushed(@Nullable Throwable cause) {
        inFlight--;
        failure = failure == null ? cause : failure;
    }

    private synchronized boolean tryComplete() {
        boolean first = !completed && inFlight == 0 && (failure != null || !remaining.hasNext());
        completed |= first;
        return first;
    }

    private synchronized @Nullable Throwable failure() {
        return failure;
    }
}
