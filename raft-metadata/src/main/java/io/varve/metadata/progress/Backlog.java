// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.progress;

/** Two counters or log indexes. Work is outstanding while {@code finished} is below {@code started}. <i>Immutable.</i> */
public record Backlog(long started, long finished) {
    public static final Backlog NONE = new Backlog(0, 0);

    /** Measures for how long a backlog has not advanced. <i>Not thread-safe.</i> */
    static final class Timer {
        private Backlog last = NONE;
        private long sinceNanos;

        long waitNanos(Backlog now, long nowNanos) {
            if (now.isEmpty() || last.isEmpty() || now.finished != last.finished) {
                sinceNanos = nowNanos;
            }
            last = now;
            return nowNanos - sinceNanos;
        }
    }

    private boolean isEmpty() {
        return finished >= started;
    }
}
