// SPDX-License-Identifier: Apache-2.0
package io.varve.node.progress;

import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.loop.LoopThread;
import io.varve.metadata.image.Slowness.Cause;
import io.varve.metadata.progress.LocalWaits;
import io.varve.metadata.progress.Wait;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures for how long threads have had work without finishing any (P64). A thread that uses the processor may only be busy, so its time counts at
 * a fraction. <i>Thread-safe</i>, but only one thread may sample.
 */
public final class ThreadWatch {
    static final int BUSY_DIVISOR = 8;

    /** A thread that wakes up only to wait again uses less of the processor than this fraction. */
    private static final int IDLE_DIVISOR = 500;

    private final List<Watched> watched = new CopyOnWriteArrayList<>();

    private abstract static class Watched {
        private final boolean isPooled;
        private final long graceNanos;
        private boolean wasBusy;
        private long lastFinished;
        private long sampledNanos;
        private long cpuNanos;
        private long idleNanos;
        private long waitNanos;

        Watched(boolean isPooled, Duration grace) {
            this.isPooled = isPooled;
            this.graceNanos = grace.toNanos();
        }

        /** Returns the thread if it has unfinished work. */
        abstract @Nullable Thread busyThread();

        /** Returns a number that changes when work is finished. */
        abstract long finished();

        LocalWaits sample(long nowNanos) {
            Thread thread = busyThread();
            long finished = finished();
            boolean continues = wasBusy && finished == lastFinished;
            long elapsedNanos = nowNanos - sampledNanos;
            wasBusy = thread != null;
            lastFinished = finished;
            sampledNanos = nowNanos;
            if (thread == null) {
                return LocalWaits.NONE;
            }
            long usedNanos = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId()) - cpuNanos;
            cpuNanos += usedNanos;
            // One task of a pool may run for as long as batches arrive.
            if (!continues || (isPooled && usedNanos > 0)) {
                idleNanos = 0;
                waitNanos = 0;
                return LocalWaits.NONE;
            }
            idleNanos += elapsedNanos;
            long delayNanos = idleNanos - graceNanos;
            if (delayNanos <= 0) {
                return LocalWaits.NONE;
            }
            // A large flush is slow. The disk probe detects whether the whole disk hangs.
            boolean works = isPooled ? isInSystemCall(thread) : usedNanos > elapsedNanos / IDLE_DIVISOR;
            waitNanos += Math.min(elapsedNanos, delayNanos) / (works ? BUSY_DIVISOR : 1);
            return new LocalWaits(List.of(new Wait(Cause.THREAD, "thread " + thread.getName(), waitNanos)), delayNanos);
        }

        private static boolean isInSystemCall(Thread thread) {
            ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
            return info != null && info.isInNative() && !info.isSuspended();
        }
    }

    /** An event loop, which gets an empty task whenever it has run the previous one. */
    private final class Probed extends Watched {
        private final Executor executor;
        private volatile @Nullable Thread thread; // volatile: written by the watched thread
        private volatile boolean answered = true; // volatile: the same
        private long probes;

        Probed(Executor executor) {
            super(false, Duration.ZERO);
            this.executor = executor;
        }

        @Override
        @Nullable
        Thread busyThread() {
            Thread known = thread;
            if (answered) {
                // A closed loop runs a probe on the thread that posts it.
                if (known != null && (!known.isAlive() || known.equals(Thread.currentThread()))) {
                    watched.remove(this);
                    return null;
                }
                probe();
            }
            return known;
        }

        private void probe() {
            answered = false;
            probes++;
            executor.execute(() -> {
                if (thread == null) {
                    thread = Thread.currentThread();
                }
                answered = true;
            });
        }

        @Override
        long finished() {
            return probes;
        }
    }

    /** A thread of a pool, which counts the beginning and the end of each task. */
    private static final class Pooled extends Watched {
        private final Thread thread = Thread.currentThread();
        private final AtomicLong steps = new AtomicLong();

        Pooled(Duration grace) {
            super(true, grace);
        }

        @Override
        @Nullable
        Thread busyThread() {
            return steps.get() % 2 == 1 ? thread : null;
        }

        @Override
        long finished() {
            return steps.get();
        }
    }

    /** Watches the thread of an event loop until it ends. */
    public void watchLoop(Executor loop) {
        watched.add(new Probed(loop));
    }

    /** Returns a factory of watched loops, each on its own thread. */
    public Loop.Factory loops(LoopClock clock) {
        return (name, endOfTurn, onFailure) -> {
            Loop loop = LoopThread.factory(clock).open(name, endOfTurn, onFailure);
            watchLoop(loop::post);
            return loop;
        };
    }

    /** Returns an executor whose tasks are watched while they run on this pool. Any use of the processor counts as progress. */
    public Executor watchPool(Executor pool) {
        return watchPool(pool, Duration.ZERO);
    }

    /** @param grace how long a task may make no progress before its wait begins */
    public Executor watchPool(Executor pool, Duration grace) {
        ThreadLocal<Pooled> own = ThreadLocal.withInitial(() -> {
            watched.removeIf(one -> one instanceof Pooled other && !other.thread.isAlive());
            var pooled = new Pooled(grace);
            watched.add(pooled);
            return pooled;
        });
        return task -> pool.execute(() -> {
            AtomicLong steps = own.get().steps;
            steps.incrementAndGet();
            try {
                task.run();
            } finally {
                steps.incrementAndGet();
            }
        });
    }

    /** Watches a thread that accepts no probes. Neither argument may block. */
    public void watch(Supplier<Optional<Thread>> busy, LongSupplier position) {
        watched.add(new Watched(false, Duration.ZERO) {
            @Override
            @Nullable
            Thread busyThread() {
                return busy.get().orElse(null);
            }

            @Override
            long finished() {
                return position.getAsLong();
            }
        });
    }

    /** Returns the threads that have finished nothing since the previous call. */
    public LocalWaits sample(long nowNanos) {
        LocalWaits all = LocalWaits.NONE;
        for (Watched one : watched) {
            LocalWaits waits = one.sample(nowNanos);
            all = waits.delayNanos() == 0 ? all : all.plus(waits);
        }
        return all;
    }
}
