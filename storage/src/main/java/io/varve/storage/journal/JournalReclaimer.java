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
 * Has the logs flush their own files, some at a time: in the background, beside what they are used for. One at a time would take a thousand turns of the I/O
 * pool for a thousand logs, and the journal would be full meanwhile.
 *
 * <p><i>thread-safe</i>
 */
final class JournalReclaimer {
    private static final int MAX_IN_FLIGHT = 32;

    private final Logs logs;
    private final Iterator<Map.Entry<LogId, Long>> remaining; // guarded by this
    private final Consumer<@Nullable Throwable> onComplete;
    private int inFlight; // guarded by this
    private boolean completed; // guarded by this
    private @Nullable Throwable failure; // guarded by this; then no further log is asked

    /**
     * @param ends up to where each log must be flushed
     * @param over hears once why a log could not, or null
     */
    JournalReclaimer(Logs logs, Map<LogId, Long> ends, Consumer<@Nullable Throwable> onComplete) {
        this.logs = logs;
        this.remaining = ends.entrySet().iterator();
        this.onComplete = onComplete;
    }

    /** Asks as many logs as it may; those that end later go on with it. */
    void startFlushes() {
        for (Map.Entry<LogId, Long> next = next(); next != null; next = next()) {
            CompletableFuture<Void> flush = logs.flush(next.getKey(), next.getValue());
            if (flush.isDone()) { // no recursion: there may be thousands of them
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
