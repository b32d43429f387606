// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.LoopClock;
import io.varve.simulation.engine.NodeProcess;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The loop of what has none of its own in a simulated process: each event runs whole, then what it deferred. Belongs to one process; what it still had to do when that
 * ends is forgotten with it.
 */
final class NodeLoop {
    /** Hears that a turn is over. */
    interface TurnListener {
        void turnEnded();
    }

    private final NodeProcess process;
    private final long incarnation;
    private final TurnListener listener;
    private final ArrayDeque<Runnable> deferred = new ArrayDeque<>();
    private boolean inTurn;
    private boolean stopped;

    NodeLoop(NodeProcess process, TurnListener listener) {
        this.process = process;
        this.incarnation = process.incarnation();
        this.listener = listener;
    }

    long nowNanos() {
        return process.clock().nowNanos();
    }

    LoopClock clock() {
        return process.time();
    }

    /** Nothing of it runs any more. */
    void stop() {
        stopped = true;
        deferred.clear();
    }

    private boolean isAlive() {
        return !stopped && process.alive() && process.incarnation() == incarnation;
    }

    /** As soon as possible, an event of its own. */
    void post(String label, Runnable action) {
        if (isAlive()) {
            process.post(label, null, () -> turn(action));
        }
    }

    void after(long clockNanos, String label, Runnable action) {
        if (isAlive()) {
            process.after(clockNanos, label, null, () -> turn(action));
        }
    }

    /** What the world answers after some virtual time. */
    void afterVirtual(long nanos, String label, @Nullable Object detail, Runnable action) {
        if (isAlive()) {
            process.afterVirtual(nanos, label, detail, () -> turn(action));
        }
    }

    /** Something that happens to the process now: a turn of its own, or a part of the one that it happens in. */
    void run(Runnable event) {
        if (inTurn) {
            deferred.add(event);
        } else {
            turn(event);
        }
    }

    /** Runs an event of this process to its end. */
    void turn(Runnable event) {
        if (!isAlive()) {
            return;
        }
        if (inTurn) {
            throw new IllegalStateException("a turn within a turn");
        }
        inTurn = true;
        try {
            for (Runnable next = event; next != null; next = deferred.poll()) {
                next.run();
            }
        } finally {
            inTurn = false;
        }
        listener.turnEnded();
    }
}
