// SPDX-License-Identifier: Apache-2.0
package io.varve.loop;

import java.util.function.Consumer;

/**
 * Runs events one after the other, those of each thread in its order: in a node on a thread of its own, in the simulator in virtual time. What lives on a
 * loop needs no lock, and must not wait for anything.
 *
 * <p>Events run in turns. After each turn that had any, whoever opened the loop may act once for all of them.
 *
 * <p><i>Thread-safe</i>, but for what is said to be for events only.
 */
public interface Loop extends AutoCloseable {
    /** Opens loops. */
    interface Factory {
        /**
         * @param endOfTurn runs on the loop after the events of each turn
         * @param onFailure hears, on the loop, what an event or the end of a turn has thrown; the loop goes on
         */
        Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure);

        /** For what lives there and catches its own. */
        default Loop open(String name, Runnable endOfTurn) {
            return open(name, endOfTurn, failure -> {});
        }
    }

    /** Brings an event that must not be lost. */
    void post(Runnable event);

    /** Brings an event, unless too many wait or the loop is closed; false: it will not run. */
    boolean offer(Runnable event);

    /** Brings an event after a while; never when the loop is closed by then. */
    void schedule(long delayNanos, Runnable event);

    /** When this turn began: for deadlines, only differences mean anything. For events only. */
    long nowNanos();

    /** When this turn began, since 1970. For events only. */
    long nowMillis();

    /** Throws unless an event of this loop asks. */
    void assertCurrent();

    /**
     * Ends the loop when everything that was posted has run; waits for that, for a bounded time. An event that still arrives is run by whoever brings it, one at a time, so that
     * nobody waits for an answer for ever. Idempotent.
     */
    @Override
    void close();
}
