// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import java.util.function.Consumer;

/**
 * An event loop, which runs one event at a time. Events that one thread submits run in the order of submission. A node
 * runs each loop on its own thread, and the simulator runs it in virtual time. State that is confined to a loop needs
 * no lock, and an event must never block.
 *
 * <p>Events run in batches called turns. After each turn that ran an event, the loop calls its end-of-turn callback
 * once.
 *
 * <p><i>Thread-safe</i>, except for the methods that only an event may call.
 */
public interface Loop extends AutoCloseable {
    /** Creates loops. */
    interface Factory {
        /**
         * Creates and starts a loop.
         *
         * @param endOfTurn runs on the loop after the events of each turn
         * @param onFailure receives, on the loop, anything that an event or {@code endOfTurn} throws; the loop keeps
         *     running
         */
        Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure);

        /** Creates and starts a loop without a failure callback, for components that catch their own exceptions. */
        default Loop open(String name, Runnable endOfTurn) {
            return open(name, endOfTurn, failure -> {});
        }

        /** Returns how many loops a component should open if it can divide its work. */
        default int parallelism() {
            return 1;
        }

        /** Returns a factory of the same loops with this {@link #parallelism}. */
        default Factory withParallelism(int loops) {
            Factory same = this;
            return new Factory() {
                @Override
                public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
                    return same.open(name, endOfTurn, onFailure);
                }

                @Override
                public int parallelism() {
                    return loops;
                }
            };
        }
    }

    /** Submits an event that must not be lost. It is accepted however many events are queued. */
    void post(Runnable event);

    /** Submits an event unless the queue is full or the loop is closed. Returns false if the event will not run. */
    boolean offer(Runnable event);

    /** Runs an event after a delay. The event is dropped if the loop is closed by then. */
    void schedule(long delayNanos, Runnable event);

    /**
     * Returns a monotonic time between the beginning of this turn and that of this event. Only differences are meaningful. Only an event may call it.
     */
    long nowNanos();

    /** Returns the same time in milliseconds since 1970. Only an event may call it. */
    long nowMillis();

    /** Returns the clock that this loop reads. Only an event may call it. */
    default LoopClock clock() {
        return new LoopClock() {
            @Override
            public long nanoTime() {
                return nowNanos();
            }

            @Override
            public long currentTimeMillis() {
                return nowMillis();
            }
        };
    }

    /** Throws {@link IllegalStateException} unless it is called from an event of this loop. */
    void assertCurrent();

    /**
     * Stops the loop after all posted events have run, and waits a bounded time for that. An event that is posted later
     * runs on the posting thread, one at a time, so that no caller waits forever for its result. Idempotent.
     */
    @Override
    void close();
}
