// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import io.varve.loop.Loop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/** A loop that runs on the test's thread, with one event per turn and a clock that stands still. */
final class ManualLoop implements Loop, Loop.Factory {
    private final Deque<Runnable> events = new ArrayDeque<>();
    private Runnable endOfTurn = () -> {};

    @Override
    public Loop open(String name, Runnable end, Consumer<Throwable> onFailure) {
        endOfTurn = end;
        return this;
    }

    void runUntilIdle() {
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            event.run();
            endOfTurn.run();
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
    public void schedule(long delayNanos, Runnable event) {}

    @Override
    public long nowNanos() {
        return 0;
    }

    @Override
    public long nowMillis() {
        return 1000;
    }

    @Override
    public void assertCurrent() {}

    @Override
    public void close() {}
}
