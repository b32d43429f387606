// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/** Serves all connections on the calling thread. A connection's packets of one turn leave in one write. */
final class Reactor {
    private record Timer(long dueNanos, Runnable task) {}

    final Selector selector;
    final ByteBuffer input = ByteBuffer.allocateDirect(256 << 10);
    final Queue<Connection> unflushed = new ArrayDeque<>();
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    Reactor() throws IOException {
        selector = Selector.open();
    }

    void after(long millis, Runnable task) {
        timers.add(new Timer(System.nanoTime() + millis * 1_000_000, task));
    }

    /** Runs a task in the next turn. This is the only method that another thread may call. */
    void post(Runnable task) {
        tasks.add(task);
        selector.wakeup();
    }

    void turn(long waitMillis) {
        flush();
        try {
            selector.select(key -> ((Connection) key.attachment()).ready(), waitMillis);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        while (!timers.isEmpty() && timers.peek().dueNanos() <= System.nanoTime()) {
            timers.remove().task().run();
        }
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        flush();
    }

    private void flush() {
        while (!unflushed.isEmpty()) {
            unflushed.remove().flush();
        }
    }

    /** Runs until nothing remains, or until the remainder has not changed for that long, and returns the remainder. */
    long drain(int stallSeconds, LongSupplier remaining) {
        long left = remaining.getAsLong();
        long changed = System.nanoTime();
        while (left > 0 && System.nanoTime() - changed < stallSeconds * 1_000_000_000L) {
            turn(10);
            long before = left;
            left = remaining.getAsLong();
            if (left != before) {
                changed = System.nanoTime();
            }
        }
        return left;
    }
}
