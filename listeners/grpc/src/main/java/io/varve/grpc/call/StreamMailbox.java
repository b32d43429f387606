// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.call;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The mailbox of one stream: any thread leaves items, and a handler on the stream's event loop takes all that are there in one go, so that many results
 * become one message. Unbounded in form; what a stream may have outstanding bounds it. *Thread-safe.*
 */
public final class StreamMailbox<T> {
    private static final int QUEUE_CHUNK = 64;

    private final ScheduledExecutorService loop;
    private final Queue<T> items = new MpscUnboundedArrayQueue<>(QUEUE_CHUNK);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable handler;

    /** Call it on the thread of the new call. If that is an event loop, it becomes the stream's. */
    public StreamMailbox(ScheduledExecutorService fallback, Runnable handler) {
        EventExecutor current = ThreadExecutorMap.currentExecutor();
        this.loop = current != null ? current : fallback instanceof EventExecutorGroup group ? group.next() : fallback;
        this.handler = handler;
    }

    public void leave(T item) {
        items.add(item);
        wake();
    }

    /** Runs the handler on the event loop, soon. */
    public void wake() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                loop.execute(this::run);
            } catch (RejectedExecutionException e) {
                run(); // The loops have shut down, so this thread releases what is left.
            }
        }
    }

    /** Runs {@code task} on the event loop, soon. */
    public void later(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            // shutting down: the stream ends with its connection
        }
    }

    private void run() {
        scheduled.set(false); // before the items are taken: what comes later schedules again
        handler.run();
    }

    public @Nullable T poll() {
        return items.poll();
    }

    /** Runs {@code task} on the event loop after a while. */
    public void schedule(Runnable task, long nanos) {
        try {
            var unused = loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // shutting down: the stream ends with its connection
        }
    }
}
