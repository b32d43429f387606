// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.netty.channel.EventLoop;
import io.varve.loop.Loop;
import io.varve.transport.EventLoops;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A loop on one of the threads that carry connections, which it shares with them: what a connection brings is done without another thread being woken. {@link
 * #offer} refuses while {@value #CAPACITY} events wait; {@link #post} does not, and is for what is bounded by itself. When the thread has ended, whoever
 * brings an event runs it.
 */
public final class NetworkLoop implements Loop {

    static final int CAPACITY = 64 * 1024;
    static final int TURN_EVENTS = 256;
    static final long MOST_BUSY_NANOS = 1_000_000;
    private static final int QUEUE_CHUNK = 64;
    private static final Logger LOG = LoggerFactory.getLogger(NetworkLoop.class);

    private final String name;
    private final EventLoop loop;
    private final Runnable endOfTurn;
    private final Consumer<Throwable> onFailure;
    private final MpscUnboundedArrayQueue<Runnable> events = new MpscUnboundedArrayQueue<>(QUEUE_CHUNK);
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed; // volatile: any thread closes
    private long busyNanos; // confined to the loop: of turns that followed each other
    private long nowNanos = System.nanoTime(); // confined to the loop, as the next
    private long nowMillis = System.currentTimeMillis();

    /** Loops that take the threads in turn. */
    public static Factory factory(EventLoops network) {
        return (name, endOfTurn, onFailure) ->
                new NetworkLoop(name, network.workers().next(), endOfTurn, onFailure);
    }

    private NetworkLoop(String name, EventLoop loop, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        this.name = name;
        this.loop = loop;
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
     * Netty looks at its sockets only when no task is left, or after a second and 64 of them: turn after turn would keep
     * pulses and heartbeats unread. What is scheduled runs after the next look.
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

    /** The loops are shut down: what is left is accounted for here. */
    private synchronized void turnWithoutThread() {
        turn();
    }

    private void turn() {
        nowNanos = System.nanoTime();
        nowMillis = System.currentTimeMillis();
        try {
            Runnable event;
            for (int i = 0; i < TURN_EVENTS && (event = events.poll()) != null; i++) {
                guarded(event);
            }
            guarded(endOfTurn);
        } finally {
            scheduled.set(false); // before the look at the events: what comes later schedules again
        }
        if (events.isEmpty()) {
            busyNanos = 0;
            return;
        }
        busyNanos += System.nanoTime() - nowNanos;
        if (busyNanos >= MOST_BUSY_NANOS && !loop.isShuttingDown()) {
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
    public void assertCurrent() {
        if (!loop.inEventLoop() && !loop.isShuttingDown()) {
            throw new IllegalStateException(
                    "thread " + Thread.currentThread().getName() + " accessed state that is confined to " + name);
        }
    }

    /** Nothing is scheduled any more; the thread goes on. */
    @Override
    public void close() {
        closed = true;
    }
}
