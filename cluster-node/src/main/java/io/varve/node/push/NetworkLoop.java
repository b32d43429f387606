// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.netty.channel.EventLoop;
import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.transport.EventLoops;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A loop that shares a Netty thread with its connections, so that their messages are processed without waking another thread. {@link #offer} refuses
 * events while {@value #CAPACITY} are queued; {@link #post} never does, so its callers must limit their events. After the thread has ended, an event
 * runs on the thread that posts it.
 */
public final class NetworkLoop implements Loop {

    static final int CAPACITY = 64 * 1024;
    static final int TURN_EVENTS = 256;
    static final long MAX_BUSY_NANOS = 1_000_000;
    private static final int QUEUE_CHUNK = 64;
    private static final Logger LOG = LoggerFactory.getLogger(NetworkLoop.class);

    private final String name;
    private final EventLoop loop;
    private final LoopClock clock;
    private final Runnable endOfTurn;
    private final Consumer<Throwable> onFailure;
    private final MpscUnboundedArrayQueue<Runnable> events = new MpscUnboundedArrayQueue<>(QUEUE_CHUNK);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed; // volatile: any thread closes
    private long busyNanos; // the duration of consecutive iterations; confined to the loop
    private long nowNanos = System.nanoTime(); // confined to the loop, like the next field
    private long nowMillis;

    /** Returns a factory that assigns loops to the network threads round-robin. */
    public static Factory factory(EventLoops network) {
        return factory(network, LoopClock.SYSTEM);
    }

    public static Factory factory(EventLoops network, LoopClock clock) {
        return (name, endOfTurn, onFailure) ->
                new NetworkLoop(name, network.workers().next(), clock, endOfTurn, onFailure);
    }

    /** Returns a factory of loops that all run on this thread. */
    static Factory factory(EventLoop thread) {
        return (name, endOfTurn, onFailure) -> new NetworkLoop(name, thread, LoopClock.SYSTEM, endOfTurn, onFailure);
    }

    private NetworkLoop(
            String name, EventLoop loop, LoopClock clock, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        this.name = name;
        this.loop = loop;
        this.clock = clock;
        this.nowMillis = clock.currentTimeMillis();
        this.endOfTurn = endOfTurn;
        this.onFailure = onFailure;
    }

    EventLoop eventLoop() {
        return loop;
    }

    @Override
    public void post(Runnable event) {
        events.add(event);
        turnSoon();
    }

    @Override
    public boolean offer(Runnable event) {
        if (closed || events.size() >= CAPACITY) {
            return false;
        }
        post(event);
        return true;
    }

    @Override
    public void schedule(long delayNanos, Runnable event) {
        try {
            var unused = loop.schedule(
                    () -> {
                        if (!closed) {
                            post(event);
                        }
                    },
                    delayNanos,
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.trace("{}: its thread has ended", name, e);
        }
    }

    private void turnSoon() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                loop.execute(this::turn);
            } catch (RejectedExecutionException e) {
                turnWithoutThread();
            }
        }
    }

    /**
     * Schedules the next iteration after Netty has polled its sockets. Netty polls only when no task is left, or after a second and 64 tasks, so
     * consecutive iterations would leave heartbeats unread.
     */
    private void turnAfterSockets() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                loop.schedule(this::turn, 0, TimeUnit.NANOSECONDS).addListener(task -> {
                    if (task.isCancelled()) {
                        turnWithoutThread();
                    }
                });
            } catch (RejectedExecutionException e) {
                turnWithoutThread();
            }
        }
    }

    /** Runs the remaining events on the calling thread after the event loops have shut down. */
    private synchronized void turnWithoutThread() {
        turn();
    }

    private void turn() {
        nowNanos = System.nanoTime();
        nowMillis = clock.currentTimeMillis();
        try {
            Runnable event;
            for (int i = 0; i < TURN_EVENTS && (event = events.poll()) != null; i++) {
                guarded(event);
            }
            guarded(endOfTurn);
        } finally {
            scheduled.set(false); // before the queue is checked, so that a later event schedules an iteration
        }
        if (events.isEmpty()) {
            busyNanos = 0;
            return;
        }
        busyNanos += System.nanoTime() - nowNanos;
        if (busyNanos >= MAX_BUSY_NANOS && !loop.isShuttingDown()) {
            busyNanos = 0;
            turnAfterSockets();
        } else {
            turnSoon();
        }
    }

    private void guarded(Runnable event) {
        try {
            event.run();
        } catch (Throwable t) {
            LOG.error("{}: an event handler failed", name, t);
            onFailure.accept(t);
        }
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public LoopClock clock() {
        return clock;
    }

    @Override
    public void assertCurrent() {
        if (!loop.inEventLoop() && !loop.isShuttingDown()) {
            throw new IllegalStateException(
                    "thread " + Thread.currentThread().getName() + " accessed state that is confined to " + name);
        }
    }

    /** Drops scheduled events and refuses offered ones. The shared thread keeps running. */
    @Override
    public void close() {
        closed = true;
    }
}
