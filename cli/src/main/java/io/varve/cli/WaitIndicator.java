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
 * Says on standard error what a command waits for when that takes long: on a screen with the seconds, until it is over,
 * elsewhere once. Confined to one thread.
 */
public final class WaitIndicator implements AutoCloseable {
    private static final long TELL_AFTER_NANOS = 2_000_000_000;
    private static final long TELL_AGAIN_NANOS = 1_000_000_000;
    private static final long TICK_MILLIS = 200;
    private static final String ERASE = "\r\u001b[K";

    private final Console console;
    private final String what;
    private final Duration limit;
    private final boolean silent;
    private final LongSupplier nanoClock;
    private final long beganNanos;
    private long nextNanos;
    private boolean told;

    /**
     * Begins now.
     *
     * @param what is awaited, as the object of a sentence
     * @param limit after which the command gives up
     * @param forPrograms whether a program may read standard error, and expects nothing but an object there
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
        this.nextNanos = beganNanos + TELL_AFTER_NANOS;
    }

    /** Begins now. */
    public static WaitIndicator of(Console console, String what, Duration limit) {
        return new WaitIndicator(console, what, limit, false);
    }

    /** To be called now and then: says what there is to say. */
    public void tick() {
        long now = nanoClock.getAsLong();
        if (silent || now - nextNanos < 0) {
            return;
        }
        nextNanos = now + TELL_AGAIN_NANOS;
        if (console.showsProgress()) {
            console.err()
                    .print(ERASE + "waiting for " + what + " ... "
                            + Units.span(elapsed().toMillis()) + " of " + Units.span(limit.toMillis()));
            console.err().flush();
        } else if (!told) {
            console.err().println("waiting for " + what + ", up to " + Units.span(limit.toMillis()) + " ...");
        }
        told = true;
    }

    public Duration limit() {
        return limit;
    }

    public Duration elapsed() {
        return Duration.ofNanos(nanoClock.getAsLong() - beganNanos);
    }

    /** What became of it, like {@link CompletableFuture#join}. */
    public <T> T join(CompletableFuture<T> answer) {
        return join(answer, () -> {});
    }

    /** @param look is run now and then, and may throw to give up */
    <T> T join(CompletableFuture<T> answer, Runnable look) {
        while (true) {
            try {
                return answer.get(TICK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                look.run();
                tick();
            } catch (ExecutionException e) {
                throw new CompletionException(e.getCause());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("interrupted while waiting for " + what);
            }
        }
    }

    /** Takes the line off a screen, so that something else can be written; the next tick may bring it back. */
    public void clear() {
        if (told && console.showsProgress()) {
            console.err().print(ERASE);
            console.err().flush();
            told = false;
        }
    }

    @Override
    public void close() {
        clear();
    }
}
