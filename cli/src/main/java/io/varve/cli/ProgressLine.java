// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.time.Duration;

/**
 * A line of progress on standard error. On a screen it overwrites itself. Elsewhere it is printed every ten seconds, unless a program reads
 * the output. <i>Thread-safe.</i>
 */
public final class ProgressLine implements AutoCloseable {
    private static final long LOG_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    /** A line that wraps could not be erased, so wrapping is off while it is written. */
    private static final String UNWRAPPED = "\u001b[?7l%s\u001b[?7h";

    private final Console console;
    private final boolean forPrograms;
    private long nextLogNanos = System.nanoTime();

    public ProgressLine(Console console, boolean forPrograms) {
        this.console = console;
        this.forPrograms = forPrograms;
    }

    public synchronized void show(String text) {
        if (console.showsProgress()) {
            console.redraw(UNWRAPPED.formatted(Table.printable(text)));
        } else if (!forPrograms && System.nanoTime() - nextLogNanos >= 0) {
            nextLogNanos = System.nanoTime() + LOG_INTERVAL_NANOS;
            console.err().println(Table.printable(text));
        }
    }

    @Override
    public synchronized void close() {
        if (console.showsProgress()) {
            console.redraw("");
        }
    }
}
