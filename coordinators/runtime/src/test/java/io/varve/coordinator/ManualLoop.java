// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.loop.Ages;
import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** A loop that runs on the test's thread, with one event per turn and a clock that the test moves. */
public final class ManualLoop implements Loop, Loop.Factory {
    private final Deque<Runnable> events = new ArrayDeque<>();
    private final TreeMap<Long, List<Runnable>> scheduled = new TreeMap<>();
    private final AtomicReference<ManualLoop> running;
    private long nowNanos;
    private Ages.Gap jump = new Ages.Gap(0, 0);
    private Runnable endOfTurn = () -> {};

    public ManualLoop() {
        this(new AtomicReference<>());
    }

    /** @param running holds the loop whose event is running, for all loops of a node */
    ManualLoop(AtomicReference<ManualLoop> running) {
        this.running = running;
    }

    @Override
    public Loop open(String name, Runnable end, Consumer<Throwable> onFailure) {
        endOfTurn = end;
        return this;
    }

    /** Moves the clock, and runs what is due. */
    public void advance(long millis) {
        moveClock(millis);
        runUntilIdle();
    }

    void moveClock(long millis) {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
        Map<Long, List<Runnable>> due = scheduled.headMap(nowNanos, true);
        due.values().forEach(events::addAll);
        due.clear();
    }

    boolean hasEvents() {
        return !events.isEmpty();
    }

    public void runUntilIdle() {
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            running.set(this);
            try {
                event.run();
                endOfTurn.run();
            } finally {
                running.set(null);
            }
        }
    }

    @Override
    public void post(Runnable event) {
        events.add(event);
    }

    @Override
    public boolean offer(Runnable event) {
        return events.add(event);
    }

    @Override
    public void schedule(long delayNanos, Runnable event) {
        scheduled
                .computeIfAbsent(nowNanos + delayNanos, at -> new ArrayList<>())
                .add(event);
    }

    @Override
    public long nowNanos() {
        assertCurrent();
        return nowNanos;
    }

    @Override
    public long nowMillis() {
        assertCurrent();
        return 1000 + TimeUnit.NANOSECONDS.toMillis(nowNanos) + jump.lengthMillis();
    }

    /** Lets the wall clock be this far ahead from now on, with a gap that does not close. 0 corrects it. */
    public void jumpClock(long millis) {
        long right = nowMillis() - jump.lengthMillis();
        jump = new Ages.Gap(right, right + millis);
    }

    @Override
    public LoopClock clock() {
        return new LoopClock() {
            @Override
            public long nanoTime() {
                return nowNanos;
            }

            @Override
            public long currentTimeMillis() {
                return nowMillis();
            }

            @Override
            public Ages ages() {
                return new Ages(nowMillis(), List.of(jump));
            }
        };
    }

    @Override
    public void assertCurrent() {
        if (running.get() != null && running.get() != this) {
            throw new AssertionError("an event has used the state of another loop");
        }
    }

    @Override
    public void close() {}
}
