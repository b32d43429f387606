// SPDX-License-Identifier: Apache-2.0
package io.varve.tools;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * What was sent, acknowledged and seen of the numbered items of a run, and the faults that follow from it. An item has
 * arrived when it is {@linkplain #seen seen} where it belongs, or when a queue's worker has {@linkplain #finished
 * finished} it. Workers report their times, so their events may be added in any order. Thread-safe.
 */
public final class Ledger {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long STALL_SECONDS = 120;

    /** Whether an item must arrive: it must if it was acknowledged, and must not if it was refused or never sent. */
    public enum Due {
        YES,
        NO,
        UNKNOWN
    }

    public enum Fault {
        LOST("lost"),
        UNEXPECTED("seen although they were refused or never sent"),
        DUPLICATED("duplicated"),
        REDELIVERED("delivered after a confirmed acknowledgement"),
        REORDERED("delivered before the previous one of their key was done");

        private final String description;

        Fault(String description) {
            this.description = description;
        }
    }

    /** @param seen how many different items were seen, not how often */
    public record Totals(long deliveries, int finished, int confirmed, int seen) {}

    private static final class Item {
        Due due = Due.NO;
        int timesSeen;
        long firstDelivered = NEVER;
        long latestAcquired = Long.MIN_VALUE;
        long firstFinished = NEVER;
        long firstConfirmed = NEVER;

        boolean hasArrived() {
            return timesSeen > 0 || firstFinished != NEVER;
        }
    }

    private final int keys;
    private final List<Item> items = new ArrayList<>();
    private long deliveries;
    private int finished;
    private int confirmed;
    private int seen;
    private int firstMissing;

    /** Item N has the key N modulo {@code keys}, and each key must stay in order. With 0, the order is free. */
    public Ledger(int keys) {
        this.keys = keys;
    }

    private Item item(int number) {
        while (items.size() <= number) {
            items.add(new Item());
        }
        return items.get(number);
    }

    public synchronized void sent(int number, Due due) {
        item(number).due = due;
    }

    public void acknowledgedBelow(int end) {
        IntStream.range(0, end).forEach(number -> sent(number, Due.YES));
    }

    /** Notes that the item is in a place that must have it only once, such as an output topic. */
    public synchronized void seen(int number) {
        seen += item(number).timesSeen++ == 0 ? 1 : 0;
    }

    /** @param sinceNanos the earliest time at which the queue can have given the item to this worker */
    public synchronized void delivered(int number, long sinceNanos, long nanos) {
        Item item = item(number);
        deliveries++;
        item.firstDelivered = Math.min(item.firstDelivered, nanos);
        item.latestAcquired = Math.max(item.latestAcquired, sinceNanos);
    }

    /** Returns how many different items are finished with this one, or 0 if it was finished before. */
    public synchronized int finished(int number, long nanos) {
        Item item = item(number);
        boolean isFirst = item.firstFinished == NEVER;
        item.firstFinished = Math.min(item.firstFinished, nanos);
        return isFirst ? ++finished : 0;
    }

    /** Notes that the queue has confirmed a worker's acknowledgement, so it must not deliver the item again. */
    public synchronized void confirmed(int number, long nanos) {
        Item item = item(number);
        confirmed += item.firstConfirmed == NEVER ? 1 : 0;
        item.firstConfirmed = Math.min(item.firstConfirmed, nanos);
    }

    /**
     * Notes a delivery and its end at once, throws if the delivery is a fault, and returns what {@link #finished} does.
     * The number of deliveries serves as the time, so a run that uses this method must not report times of its own.
     */
    public synchronized int process(int number) {
        Item item = item(number);
        if (item.due == Due.NO) {
            throw new IllegalStateException("record " + number + " was delivered, but never sent");
        }
        requireInOrder(number);
        item.latestAcquired = ++deliveries;
        if (item.firstFinished != NEVER) {
            return 0;
        }
        item.firstFinished = deliveries;
        return ++finished;
    }

    /** Like {@link #confirmed}, for a run that uses {@link #process}. */
    public synchronized void confirm(int number) {
        confirmed(number, deliveries);
    }

    /** Throws unless the previous item of the same key is finished. */
    public synchronized void requireInOrder(int number) {
        if (keys > 0 && number >= keys && item(number - keys).firstFinished == NEVER) {
            throw new IllegalStateException("record " + number + " overtook record " + (number - keys) + " of its key");
        }
    }

    public synchronized Totals totals() {
        return new Totals(deliveries, finished, confirmed, seen);
    }

    public synchronized int timesSeen(int number) {
        return item(number).timesSeen;
    }

    /** Returns the lowest item that has not arrived. */
    public synchronized int firstMissing() {
        while (item(firstMissing).hasArrived()) {
            firstMissing++;
        }
        return firstMissing;
    }

    public synchronized boolean has(int number, Fault fault) {
        Item item = item(number);
        return switch (fault) {
            case LOST -> item.due == Due.YES && !item.hasArrived();
            case UNEXPECTED -> item.due == Due.NO && (item.hasArrived() || item.firstDelivered != NEVER);
            case DUPLICATED -> item.timesSeen > 1;
            case REDELIVERED -> item.latestAcquired > item.firstConfirmed;
            case REORDERED -> keys > 0 && number >= keys && overtakes(item, item(number - keys));
        };
    }

    /** A queue's item is seen as a dead letter. It is done after its last delivery, of which no worker may have told. */
    private static boolean overtakes(Item item, Item previous) {
        return item.firstDelivered < (previous.timesSeen > 0 ? previous.latestAcquired : previous.firstFinished);
    }

    public synchronized int[] find(Fault fault) {
        return IntStream.range(0, items.size())
                .filter(number -> has(number, fault))
                .toArray();
    }

    /** Throws if there is any fault, with examples of each. The noun is the plural of what the items are. */
    public void requireNoFaults(String noun) {
        StringJoiner faults = new StringJoiner("; ");
        for (Fault fault : Fault.values()) {
            int[] found = find(fault);
            if (found.length > 0) {
                String examples = Arrays.toString(Arrays.copyOf(found, Math.min(5, found.length)));
                faults.add(found.length + " " + noun + " were " + fault.description + ", such as " + examples);
            }
        }
        if (faults.length() > 0) {
            throw new IllegalStateException(faults.toString());
        }
    }

    /** Waits until this many items are finished, and fails if their number stands still for two minutes. */
    public void awaitFinished(int wanted) throws InterruptedException {
        int last = -1;
        long sinceNanos = 0;
        for (int now = totals().finished(); now < wanted; now = totals().finished()) {
            if (now != last) {
                last = now;
                sinceNanos = System.nanoTime();
            } else if (System.nanoTime() - sinceNanos > TimeUnit.SECONDS.toNanos(STALL_SECONDS)) {
                throw new IllegalStateException(
                        "only %,d of %,d records were processed, and none for %d s; the first missing one is number %d"
                                .formatted(now, wanted, STALL_SECONDS, firstMissing()));
            }
            Thread.sleep(20);
        }
    }
}
