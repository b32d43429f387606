// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FutureListener;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs the sender in turns on an executor. A turn handles the messages that have arrived. On the connections' event loop,
 * everything that a turn sends to a node is flushed together afterwards. <i>Thread-safe.</i>
 */
final class Mailbox {
    /** Lets a shared event loop write and serve others between turns. */
    private static final int MESSAGES_PER_TURN = 1024;

    /** Its methods and the messages run one at a time. */
    interface Owner {
        /** Returns when it needs another turn at the latest, or {@code Long.MAX_VALUE} for never. */
        long endOfTurn();

        /** Reports that a turn has thrown or the executor has ended. No message runs afterwards. */
        void breakDown(Throwable cause);
    }

    /** Completes after the last turn. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final EventExecutor executor;
    private final Owner owner;
    private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final FutureListener<Object> onTermination = terminated -> post(() -> {});

    /** Set while a turn is queued or running, and for good after the last. It guards the timer. */
    private final AtomicBoolean scheduled = new AtomicBoolean();

    private @Nullable ScheduledFuture<?> timer;
    private long timerNanos = Long.MAX_VALUE;
    private volatile boolean closed;

    Mailbox(EventExecutor executor, Owner owner) {
        this.executor = executor;
        this.owner = owner;
    }

    /** Watches the executor, because the client may end it while another thread is still closing the producer. */
    void start() {
        var unused = executor.terminationFuture().addListener(onTermination);
    }

    void post(Runnable message) {
        if (!closed) {
            queue.add(message);
            schedule();
        }
    }

    /** Makes the running message the last one. */
    void close() {
        closed = true;
    }

    private void schedule() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this::turn);
            } catch (RejectedExecutionException e) {
                fail(new IllegalStateException("the client is closed", e));
            }
        }
    }

    private void turn() {
        try {
            for (int i = 0; i < MESSAGES_PER_TURN && !closed && !queue.isEmpty(); i++) {
                queue.remove().run();
            }
            wakeAt(owner.endOfTurn());
        } catch (RuntimeException | Error e) {
            fail(e);
            return;
        }
        if (closed) {
            end();
            return;
        }
        scheduled.set(false);
        if (!queue.isEmpty()) {
            schedule();
        }
    }

    /** A timer that is too early stays, because an idle turn costs less than a new timer for every turn. */
    private void wakeAt(long nanos) {
        if (nanos < timerNanos) {
            cancelTimer();
            timerNanos = nanos;
            timer = executor.schedule(() -> post(this::cancelTimer), nanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = null;
        timerNanos = Long.MAX_VALUE;
    }

    private void fail(Throwable cause) {
        closed = true;
        try {
            owner.breakDown(cause);
        } finally {
            end();
        }
    }

    private void end() {
        queue.clear();
        if (!executor.isShuttingDown()) { // Otherwise it cancels its timers itself.
            cancelTimer();
        }
        var unused = executor.terminationFuture().removeListener(onTermination);
        ended.complete(null);
    }
}
