// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A loop on a thread of its own, with turns of at most {@value #TURN_EVENTS} events. Without events it sleeps. {@link #offer} refuses while
 * {@link #CAPACITY} events wait; {@link #post} does not, and is for events that exist at most a few times for each thing that lives here.
 */
public final class LoopThread implements Loop {
    public static final int CAPACITY = 64 * 1024;
    static final int TURN_EVENTS = 256;

    /** An idle loop looks again this often, although whoever brings an event wakes it. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Whoever lives here may wait for a disk that hangs. */
    private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private static final int QUEUE_CHUNK = 1024;
    private static final Logger LOG = LoggerFactory.getLogger(LoopThread.class);

    private final MpscUnboundedArrayQueue<Runnable> queue = new MpscUnboundedArrayQueue<>(QUEUE_CHUNK);
    private final PriorityQueue<Timer> timers = // confined to the thread
            new PriorityQueue<>(Comparator.comparingLong(Timer::atNanos).thenComparingLong(Timer::number));
    private final LoopClock clock;
    private final Runnable endOfTurn;
    private final Consumer<Throwable> onFailure;
    private final Thread thread;
    private final @Nullable Poller poller;
    private final Object afterEnd = new Object();
    private long lastTimer;
    private long nowNanos;
    private long nowMillis;
    // Written by the loop before it sleeps, read by whoever brings an event: one of both sees the other.
    private volatile boolean asleep;
    private volatile boolean closing;
    private volatile boolean ended;

    private record Timer(long atNanos, long number, Runnable event) {}

    /** Network I/O that a loop performs whenever it has no events, instead of sleeping. */
    public interface Poller {
        /** Runs on the loop, and waits for I/O at most this long. */
        void poll(long timeoutNanos);

        /** Ends the current or the next wait. Any thread. */
        void wakeUp();
    }

    private LoopThread(
            String name, LoopClock clock, Runnable endOfTurn, Consumer<Throwable> onFailure, @Nullable Poller poller) {
        this.poller = poller;
        this.onFailure = onFailure;
        this.clock = clock;
        this.endOfTurn = endOfTurn;
        this.thread = new Thread(this::run, name);
        thread.setDaemon(true);
    }

    /** Loops on daemon threads. */
    public static Factory factory() {
        return factory(LoopClock.SYSTEM);
    }

    public static Factory factory(LoopClock clock) {
        return (name, endOfTurn, onFailure) -> {
            LoopThread loop = new LoopThread(name, clock, endOfTurn, onFailure, null);
            loop.thread.start();
            return loop;
        };
    }

    /** Starts a loop that shares its thread with a network client. What the poller throws is treated as an event's failure. */
    public static Loop polling(String name, LoopClock clock, Poller poller, Consumer<Throwable> onFailure) {
        LoopThread loop = new LoopThread(name, clock, () -> {}, onFailure, poller);
        loop.thread.start();
        return loop;
    }

    @Override
    public boolean offer(Runnable event) {
        if (closing || queue.size() >= CAPACITY) {
            return false;
        }
        post(event);
        return true;
    }

    @Override
    public void post(Runnable event) {
        queue.offer(event);
        if (asleep) {
            asleep = false;
            wakeUp();
        }
        if (ended) {
            runLate();
        }
    }

    @Override
    public void schedule(long delayNanos, Runnable event) {
        long at = clock.nanoTime() + delayNanos;
        if (Thread.currentThread() == thread) {
            timers.add(new Timer(at, ++lastTimer, event));
        } else {
            post(() -> timers.add(new Timer(at, ++lastTimer, event)));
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
        if (Thread.currentThread() != thread && !(ended && Thread.holdsLock(afterEnd))) {
            throw new IllegalStateException("thread " + Thread.currentThread().getName()
                    + " accessed state that is confined to thread " + thread.getName());
        }
    }

    private void run() {
        while (!(closing && queue.isEmpty())) {
            turn();
            if (queue.isEmpty() && !closing) {
                sleep();
            }
        }
        synchronized (afterEnd) {
            ended = true;
        }
        runLate();
    }

    private void turn() {
        readClock();
        int events = 0;
        for (Runnable event = due(); event != null; event = due()) {
            guarded(event);
            events++;
        }
        for (Runnable event; events < TURN_EVENTS && (event = queue.poll()) != null; events++) {
            readClock(); // The event may be younger than the turn, and a delay that it asks for must not end early.
            guarded(event);
        }
        if (events > 0) {
            readClock();
            guarded(endOfTurn);
        }
    }

    private @Nullable Runnable due() {
        Timer first = timers.peek();
        if (first == null || first.atNanos - nowNanos > 0) {
            return null;
        }
        timers.remove();
        return first.event;
    }

    private void guarded(Runnable event) {
        try {
            event.run();
        } catch (Throwable t) {
            LOG.error("{}: an event failed; the loop continues with the next event", thread.getName(), t);
            onFailure.accept(t);
        }
    }

    private void sleep() {
        asleep = true;
        if (queue.isEmpty() && !closing) {
            Timer first = timers.peek();
            long nanos = first == null ? IDLE_NANOS : Math.min(IDLE_NANOS, first.atNanos - clock.nanoTime());
            if (poller != null) {
                guarded(() -> poller.poll(Math.max(0, nanos)));
            } else if (nanos > 0) {
                LockSupport.parkNanos(this, nanos);
            }
        }
        asleep = false;
    }

    private void wakeUp() {
        if (poller == null) {
            LockSupport.unpark(thread);
        } else if (Thread.currentThread() != thread) {
            poller.wakeUp();
        }
    }

    private void readClock() {
        nowNanos = clock.nanoTime();
        nowMillis = clock.currentTimeMillis();
    }

    private void runLate() {
        if (Thread.holdsLock(afterEnd)) {
            return; // an event brought by a late event: the loop below sees it
        }
        synchronized (afterEnd) {
            for (Runnable event = queue.poll(); event != null; event = queue.poll()) {
                readClock();
                guarded(event);
                guarded(endOfTurn);
            }
        }
    }

    @Override
    public void close() {
        closing = true;
        wakeUp();
        if (Thread.currentThread() == thread) {
            return;
        }
        boolean interrupted = false;
        long deadline = System.nanoTime() + CLOSE_NANOS;
        while (thread.isAlive() && System.nanoTime() - deadline < 0) {
            try {
                thread.join(100);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (thread.isAlive()) {
            LOG.warn("thread {} is still busy; shutdown continues without waiting for it", thread.getName());
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
