// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Tells the controller how late its own network threads are. The heartbeats of other nodes may have waited unread in their sockets for that long.
 * <i>Confined to the controller's loop.</i>
 */
public final class NetworkLag implements LongSupplier {
    private final List<Executor> threads;
    private final LongSupplier clock;
    private final AtomicInteger unanswered = new AtomicInteger();
    private long probedNanos;
    private volatile long answeredNanos; // volatile: written by the network threads

    /** @param threads each runs a task after it has read its sockets */
    public NetworkLag(List<Executor> threads, LongSupplier clock) {
        this.threads = threads;
        this.clock = clock;
    }

    /** Returns the nanoseconds that the latest probe took, or has taken so far. If it is complete, the next one is sent. */
    @Override
    public long getAsLong() {
        long now = clock.getAsLong();
        if (unanswered.get() > 0) {
            return now - probedNanos;
        }
        long lagNanos = answeredNanos - probedNanos;
        probedNanos = now;
        unanswered.set(threads.size());
        threads.forEach(thread -> thread.execute(this::answer));
        return lagNanos;
    }

    private void answer() {
        answeredNanos = clock.getAsLong();
        unanswered.decrementAndGet();
    }
}
