// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Loop;
import io.varve.loop.LoopClock;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.SimRandom;
import java.util.ArrayDeque;

/**
 * A loop of a simulated process, in virtual time. A turn has one event or a few, as chance wills, so that what happens between events is looked at. What comes
 * when the process has ended runs at once: it only gives back what it holds.
 */
final class VirtualLoop implements Loop {
    private static final int TURN_EVENTS = 3;

    private final NodeProcess process;
    private final String name;
    private final Runnable endOfTurn;
    private final Runnable afterTurn;
    private final SimRandom random;
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private boolean scheduled;
    private boolean running;
    private boolean over;
    private boolean held;

    /** @param afterTurn the checks look */
    VirtualLoop(NodeProcess process, SimRandom random, String name, Runnable endOfTurn, Runnable afterTurn) {
        this.process = process;
        this.random = random;
        this.name = name;
        this.endOfTurn = endOfTurn;
        this.afterTurn = afterTurn;
        this.over = !process.alive(); // what still runs of a dead process may open one
    }

    @Override
    public void post(Runnable event) {
        queue.add(event);
        if (over) {
            runLate();
        } else if (!running) {
            turnSoon();
        }
    }

    @Override
    public boolean offer(Runnable event) {
        if (over) {
            return false;
        }
        post(event);
        return true;
    }

    @Override
    public void schedule(long delayNanos, Runnable event) {
        if (!over && process.alive()) {
            process.after(delayNanos, name, null, () -> {
                if (held) {
                    queue.add(event);
                } else if (!over) {
                    queue.addFirst(event);
                    turn();
                }
            });
        }
    }

    String name() {
        return name;
    }

    boolean isHeld() {
        return held;
    }

    /** A loop that is held runs no event, like a thread that is stuck. */
    void hold(boolean now) {
        held = now;
        turnSoon();
    }

    private void turnSoon() {
        if (!scheduled && process.alive()) {
            scheduled = true;
            process.post(name, null, () -> {
                scheduled = false;
                turn();
            });
        }
    }

    private void turn() {
        if (over || held || queue.isEmpty()) {
            return;
        }
        running = true;
        for (int events = 1 + random.nextInt(TURN_EVENTS); events > 0 && !queue.isEmpty(); events--) {
            queue.remove().run();
        }
        endOfTurn.run();
        running = false;
        if (!queue.isEmpty()) {
            turnSoon();
        }
        afterTurn.run();
    }

    @Override
    public long nowNanos() {
        return process.clock().nowNanos();
    }

    @Override
    public long nowMillis() {
        return process.time().currentTimeMillis();
    }

    @Override
    public LoopClock clock() {
        return process.time();
    }

    @Override
    public void assertCurrent() {
        if (!running) {
            throw new IllegalStateException("somebody touches what belongs to " + name);
        }
    }

    /** The process has ended. What was queued waits until {@link #close}: whoever holds something gives it back before. */
    void end() {
        over = true;
    }

    @Override
    public void close() {
        over = true;
        runLate();
    }

    private void runLate() {
        if (running) {
            return; // an event brought by a late event: the loop below sees it
        }
        running = true;
        for (Runnable event = queue.poll(); event != null; event = queue.poll()) {
            late(event);
            late(endOfTurn);
        }
        running = false;
    }

    private static void late(Runnable event) {
        try {
            event.run();
        } catch (RuntimeException e) {
            // Its disk and its network are gone.
        }
    }
}
