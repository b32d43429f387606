// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tells the controller whether its own network threads are late. Heartbeats may then wait unread in their sockets, so the silence of other nodes
 * proves nothing. <i>Confined to the controller's loop.</i>
 */
public final class NetworkLag implements BooleanSupplier {
    /** A thread that is late for longer is stuck, and must not prevent fencing for ever. */
    private static final int SESSIONS_MAX = 3;

    private final List<Executor> threads;
    private final long sessionNanos;
    private final LongSupplier clock;
    private final AtomicInteger unanswered = new AtomicInteger();
    private long probedNanos;

    /** @param threads each runs a task after it has read its sockets */
    public NetworkLag(List<Executor> threads, Duration session, LongSupplier clock) {
        this.threads = threads;
        this.sessionNanos = session.toNanos();
        this.clock = clock;
    }

    /** Returns whether a thread has not run the previous probe yet, and otherwise sends the next one. */
    @Override
    public boolean getAsBoolean() {
        long now = clock.getAsLong();
        if (unanswered.get() > 0) {
            return now - probedNanos < SESSIONS_MAX * sessionNanos;
        }
        probedNanos = now;
        unanswered.set(threads.size());
        threads.forEach(thread -> thread.execute(unanswered::decrementAndGet));
        return false;
    }
}
