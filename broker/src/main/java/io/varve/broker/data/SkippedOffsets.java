// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Logs every offset that a reader skips (Q10, M11). The first is logged at once, and later ones share one line per reader and second. No offset
 * is omitted, so a full line is written early. <i>Thread-safe.</i>
 */
public final class SkippedOffsets {
    private static final int LINE_CHARS_MAX = 8192;

    private final Consumer<String> log;
    private final Executor afterPause;
    private final Map<String, Line> pending = new LinkedHashMap<>(); // guarded by this
    private boolean isPausing; // guarded by this

    /** The text lacks the end of its last range, which can still grow. */
    private record Line(StringBuilder text, long lastOffset, String why) {}

    public SkippedOffsets(Consumer<String> log) {
        this(log, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run));
    }

    SkippedOffsets(Consumer<String> log, Executor afterPause) {
        this.log = log;
        this.afterPause = afterPause;
    }

    /** @param why a line has only the cause of its last batch */
    public synchronized void add(String reader, long firstOffset, long lastOffset, String why) {
        Line line = pending.get(reader);
        StringBuilder text = line != null ? line.text : new StringBuilder(reader + ": skipped offsets " + firstOffset);
        if (line != null && line.lastOffset + 1 != firstOffset) {
            text.append(" to ").append(line.lastOffset).append(", ").append(firstOffset);
        }
        pending.put(reader, new Line(text, lastOffset, why));
        if (!isPausing) {
            flushAndPause();
        } else if (text.length() >= LINE_CHARS_MAX) {
            flush();
        }
    }

    /** Writes the waiting lines now. */
    public synchronized void flush() {
        for (Line line : pending.values()) {
            log.accept(line.text + " to " + line.lastOffset + ", whose batches cannot be read: " + line.why);
        }
        pending.clear();
    }

    private synchronized void flushAndPause() {
        isPausing = !pending.isEmpty();
        if (isPausing) {
            flush();
            afterPause.execute(this::flushAndPause);
        }
    }
}
