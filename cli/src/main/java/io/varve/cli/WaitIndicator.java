// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Shows on standard error what a slow command is waiting for. A terminal gets a running timer, and other output gets one line. Confined to one
 * thread.
 */
public final class WaitIndicator implements AutoCloseable {
    private static final long INITIAL_DELAY_NANOS = 2_000_000_000;
    private static final long REDRAW_NANOS = 1_000_000_000;
    private static final long TICK_MILLIS = 200;

    private final Console console;
    private final String what;
    private final Duration limit;
    private final boolean silent;
    private final LongSupplier nanoClock;
    private final long beganNanos;
    private long nextNanos;
    private boolean shown;

    /**
     * Starts the timer.
     *
     * @param what the awaited event, which is printed after "waiting for"
     * @param limit the command's timeout
     * @param forPrograms whether a program may be reading standard error and expecting only JSON
     */
    WaitIndicator(Console console, String what, Duration limit, boolean forPrograms) {
        this(console, what, limit, forPrograms, System::nanoTime);
    }

    WaitIndicator(Console console, String what, Duration limit, boolean forPrograms, LongSupplier nanoClock) {
        this.console = console;
        this.what = what;
        this.limit = limit;
        this.silent = forPrograms && !console.showsProgress();
        this.nanoClock = nanoClock;
        this.beganNanos = nanoClock.getAsLong();
        this.nextNanos = beganNanos + INITIAL_DELAY_NANOS;
    }

    /** Starts the timer. */
    public static WaitIndicator of(Console console, String what, Duration limit) {
        return new WaitIndicator(console, what, limit, false);
    }

    /** Updates the indicator if an update is due. The waiting thread must call this periodically. */
    public void tick() {
        long now = nanoClock.getAsLong();
        if (silent || now - nextNanos < 0) {
            return;
        }
        nextNanos = now + REDRAW_NANOS;
        if (console.showsProgress()) {
            console.redraw("waiting for " + what + " ... "
                    + Units.span(elapsed().toMillis()) + " of " + Units.span(limit.toMillis()));
        } else if (!shown) {
            console.err().println("waiting for " + what + ", up to " + Units.span(limit.toMillis()) + " ...");
        }
        shown = true;
    }

    public Duration limit() {
        return limit;
    }

    public Duration elapsed() {
        return Duration.ofNanos(nanoClock.getAsLong() - beganNanos);
    }

    /** Waits like {@link CompletableFuture#join}, and updates the indicator meanwhile. */
    public <T> T join(CompletableFuture<T> answer) {
        return join(answer, () -> {});
    }

    /** @param check runs periodically, and may throw to abort the wait */
    <T> T join(CompletableFuture<T> answer, Runnable check) {
        while (true) {
            try {
                return answer.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                check.run();
                tick();
            } catch (ExecutionException e) {
                throw new CompletionException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("interrupted while waiting for " + what);
            }
        }
    }

    /** Erases the line from the terminal before other output. The next tick may redraw it. */
    public void clear() {
        if (shown && console.showsProgress()) {
            console.redraw("");
            shown = false;
        }
    }

    @Override
    public void close() {
        clear();
    }
}
