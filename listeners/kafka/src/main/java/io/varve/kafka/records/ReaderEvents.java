// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Carries the events of a connection's readers to its event loop. All that have arrived are applied before a fetch is answered, so the
 * partitions that one flush commits can share a response. No event waits for a later one. <i>Thread-safe.</i>
 */
final class ReaderEvents {
    /** After this many, the loop's other tasks get a turn. */
    private static final int TURN_EVENTS = 1_024;

    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final Executor loop;
    private final Runnable afterEvents;

    ReaderEvents(Executor loop, Runnable afterEvents) {
        this.loop = loop;
        this.afterEvents = afterEvents;
    }

    void post(Runnable event) {
        events.add(event);
        scheduleTurn();
    }

    /** Applies the events that have arrived. Call it only on the event loop. */
    void apply() {
        for (int i = 0; i < TURN_EVENTS && !events.isEmpty(); i++) {
            events.remove().run();
        }
    }

    private void scheduleTurn() {
        if (!events.isEmpty() && isScheduled.compareAndSet(false, true)) {
            loop.execute(this::turn);
        }
    }

    private void turn() {
        try {
            apply();
            afterEvents.run();
        } finally {
            isScheduled.set(false);
            scheduleTurn();
        }
    }
}
