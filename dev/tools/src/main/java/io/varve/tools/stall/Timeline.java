// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import io.varve.tools.Ledger;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** When each numbered record of a workload was due, acknowledged and delivered, in milliseconds. Thread-safe. */
final class Timeline {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long PROMPT_MILLIS = 1_000;

    private static final class Item {
        long due;
        long completed = NEVER;
        long delivered = NEVER;
        boolean failed;
    }

    final String name;
    private final LongSupplier clock;
    private final List<Item> items = new ArrayList<>();
    private final Ledger ledger = new Ledger(0);

    Timeline(String name, LongSupplier clock) {
        this.name = name;
        this.clock = clock;
    }

    /** Adds a record that is due now, and returns its number. */
    synchronized int next() {
        Item item = new Item();
        item.due = clock.getAsLong();
        ledger.sent(items.size(), Ledger.Due.UNKNOWN);
        items.add(item);
        return items.size() - 1;
    }

    /** Notes the result of a send, unless it already has one. */
    synchronized void completed(int number, @Nullable Throwable failure) {
        Item item = items.get(number);
        if (item.completed != NEVER) {
            return;
        }
        item.completed = clock.getAsLong();
        item.failed = failure != null;
        if (item.failed) {
            System.err.println(LocalTime.now() + " " + name + " could not send " + number + ": " + failure);
        } else {
            ledger.sent(number, Ledger.Due.YES);
        }
    }

    synchronized void delivered(int number) {
        Item item = items.get(number);
        item.delivered = Math.min(item.delivered, clock.getAsLong());
    }

    /** Notes a record that the final reading of the log has found. */
    void stored(int number) {
        ledger.seen(number);
    }

    void requireStoredOnce() {
        ledger.requireNoFaults("records of " + name);
    }

    /** Counts the records that were due before this time, and still wait for their result or their delivery. */
    synchronized long pending(long before) {
        return items.stream()
                .filter(item -> item.due < before && !item.failed)
                .filter(item -> item.completed == NEVER || item.delivered == NEVER)
                .count();
    }

    /** Returns the share of the records of this period that were delivered within a second, or 0 if it has none. */
    synchronized double promptShare(long from, long to) {
        return items.stream()
                .filter(item -> item.due >= from && item.due < to)
                .mapToInt(item -> item.delivered - item.due < PROMPT_MILLIS ? 1 : 0)
                .average()
                .orElse(0);
    }

    /** Returns the longest waits and the failures since a time. A wait that has not ended counts until now. */
    synchronized Map<String, Number> figures(long since, long promptFrom, long promptTo) {
        long now = clock.getAsLong();
        long ack = 0;
        long delivery = 0;
        int failed = 0;
        for (Item item : items) {
            if (item.due >= since) {
                ack = Math.max(ack, Math.min(item.completed, now) - item.due);
                delivery = Math.max(delivery, item.failed ? 0 : Math.min(item.delivered, now) - item.due);
                failed += item.failed ? 1 : 0;
            }
        }
        double prompt = promptShare(promptFrom, promptTo);
        return Map.of("ack", ack / 1e3, "delivery", delivery / 1e3, "failed", failed, "prompt", prompt);
    }
}
