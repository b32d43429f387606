// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each acknowledged record of one workload is delivered intact. It forgets a record once that is both
 * acknowledged and delivered, so its memory does not grow with the length of the run. <i>Thread-safe.</i>
 */
final class Ledger {
    /** An acknowledged record that is not delivered within this time counts as lost. */
    static final Duration DEADLINE = Duration.ofMinutes(5);

    enum Guarantee {
        AT_LEAST_ONCE,
        EXACTLY_ONCE,
        /** Exactly once, and each partition has its records in the order in which they were sent. */
        IN_ORDER
    }

    private static final class Entry {
        long changedNanos;
        boolean acknowledged;
        boolean delivered;
    }

    private record Position(long offset, long sequence) {}

    private final String name;
    private final Guarantee guarantee;
    private final int valueBytes;
    private final LongSupplier clock;
    private final Consumer<String> violations;
    private final Map<Long, Entry> open = new HashMap<>();
    private final Map<Integer, Position> positions = new HashMap<>();
    private final Histogram latencyMicros = new Histogram(2);
    private long nextSequence;
    private long acknowledged;

    Ledger(String name, Guarantee guarantee, int valueBytes, LongSupplier clock, Consumer<String> violations) {
        this.name = name;
        this.guarantee = guarantee;
        this.valueBytes = valueBytes;
        this.clock = clock;
        this.violations = violations;
    }

    String name() {
        return name;
    }

    /** Returns the value of a new record. Until it is acknowledged, it may or may not be delivered. */
    synchronized byte[] next() {
        Entry entry = new Entry();
        entry.changedNanos = clock.getAsLong();
        open.put(nextSequence, entry);
        return valueOf(nextSequence++);
    }

    /** Returns the value of a record that must never be delivered, because its transaction will be aborted. */
    synchronized byte[] nextAborted() {
        return valueOf(nextSequence++);
    }

    synchronized void acknowledged(byte[] value) {
        long sequence = sequenceOf(value);
        Entry entry = open.get(sequence);
        if (entry == null) {
            violation(sequence, "was acknowledged twice, or after more than " + DEADLINE.toMinutes() + " minutes");
            return;
        }
        long now = clock.getAsLong();
        latencyMicros.recordValue((now - entry.changedNanos) / 1_000);
        acknowledged++;
        entry.acknowledged = true;
        entry.changedNanos = now;
        if (entry.delivered) {
            open.remove(sequence);
        }
    }

    /** Takes a record from a consumer group, which may repeat offsets after a rebalance. */
    synchronized void consumed(int partition, long offset, byte @Nullable [] value) {
        Position last = positions.getOrDefault(partition, new Position(-1, -1));
        if (offset > last.offset()) {
            long sequence = sequenceOf(value);
            if (guarantee == Guarantee.IN_ORDER && sequence < last.sequence()) {
                violation(sequence, "follows record " + last.sequence() + " at " + partition + ":" + offset);
            }
            positions.put(partition, new Position(offset, sequence));
            delivered(value);
        }
    }

    synchronized void delivered(byte @Nullable [] value) {
        long sequence = sequenceOf(value);
        Entry entry = open.get(sequence);
        if (sequence < 0 || sequence >= nextSequence || !Arrays.equals(value, valueOf(sequence))) {
            violation(sequence, "is damaged or was never sent");
        } else if (entry == null || entry.delivered) {
            if (guarantee != Guarantee.AT_LEAST_ONCE) {
                violation(sequence, "was delivered twice, or although its transaction was aborted");
            }
        } else if (entry.acknowledged) {
            open.remove(sequence);
        } else {
            entry.delivered = true;
        }
    }

    /** Reports the records that are lost, and returns the number of acknowledged ones that can still arrive. */
    synchronized long audit() {
        long oldest = clock.getAsLong() - DEADLINE.toNanos();
        open.forEach((sequence, entry) -> {
            if (entry.acknowledged && entry.changedNanos - oldest < 0) {
                violation(sequence, "was acknowledged, but not delivered within " + DEADLINE.toMinutes() + " minutes");
            }
        });
        open.values().removeIf(entry -> entry.changedNanos - oldest < 0);
        return open.values().stream().filter(entry -> entry.acknowledged).count();
    }

    synchronized long acknowledgedCount() {
        return acknowledged;
    }

    /** Returns the times from send to acknowledgement since the previous call, in microseconds. */
    synchronized Histogram takeLatencies() {
        Histogram taken = latencyMicros.copy();
        latencyMicros.reset();
        return taken;
    }

    static long sequenceOf(byte @Nullable [] value) {
        return value == null || value.length < Long.BYTES
                ? -1
                : ByteBuffer.wrap(value).getLong();
    }

    private byte[] valueOf(long sequence) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(sequence ^ (long) name.hashCode() << Integer.SIZE).nextBytes(value);
        return ByteBuffer.wrap(value).putLong(sequence).array();
    }

    private void violation(long sequence, String what) {
        violations.accept(name + ": record " + sequence + " " + what);
    }
}
