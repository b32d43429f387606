// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.record.Murmur2;
import io.varve.tools.Latencies;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Sends prepared records, and checks that each is acknowledged. Confined to one thread, except for its callback. */
final class Sender implements AutoCloseable {
    private static final int VALUES = 64;
    private static final int KEY_BYTES = 16;
    private static final int RECORDS_PER_CLOCK_READ = 64;

    private final byte[][] keys;
    private final byte[][] values;
    private final Driver.LogWriter writer;
    private final AtomicLong completed = new AtomicLong();
    private volatile @Nullable Exception failure;
    private int keyIndex;
    private int valueIndex;
    private long records;
    private long bytes;

    Sender(Driver driver, Options options) throws IOException {
        int keyCount = options.number("keys");
        keys = keyCount == 0 ? new byte[][] {null} : random(keyCount, KEY_BYTES);
        values = options.find("lines").isPresent()
                ? lines(Path.of(options.text("lines")))
                : random(VALUES, options.find("size").map(Integer::parseInt).orElse(1024));
        writer = driver.writer(options.text("topic"), options, this::completed);
    }

    private static byte[][] random(int count, int size) {
        SplittableRandom random = new SplittableRandom(1);
        byte[][] arrays = new byte[count][size];
        for (byte[] array : arrays) {
            random.nextBytes(array);
        }
        return arrays;
    }

    private static byte[][] lines(Path file) throws IOException {
        return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                .map(line -> line.getBytes(StandardCharsets.ISO_8859_1))
                .toArray(byte[][]::new);
    }

    /** Writes one record to each partition, so that connections, metadata and files exist before the measurement. */
    void prime(int partitions) throws Exception {
        for (int partition = 0; partition < partitions; partition++) {
            writer.send(partition, keyOf(partition, partitions), nextValue(), 0);
        }
        flush();
    }

    /** A topic with {@code key.conditions} refuses a key of another partition. Without a fitting key, this returns any. */
    private byte[] keyOf(int partition, int partitions) {
        byte[] key = nextKey();
        for (int tried = 1; tried < keys.length && Murmur2.partitionOf(key, partitions) != partition; tried++) {
            key = nextKey();
        }
        return key;
    }

    void sendAtFullSpeed(long deadlineNanos, long maxBytes) throws Exception {
        long before = bytes;
        do {
            sendSeveral();
        } while (System.nanoTime() - deadlineNanos < 0 && bytes - before < maxBytes && failure == null);
        flush();
    }

    /** This loop has its own method so that the end of a run does not discard its compiled code. */
    private void sendSeveral() throws Exception {
        for (int i = 0; i < RECORDS_PER_CLOCK_READ; i++) {
            sendOne();
        }
    }

    /** Returns the value that was sent. */
    byte[] sendOne() throws Exception {
        byte[] value = nextValue();
        writer.send(null, nextKey(), value, 0);
        return value;
    }

    /** A latency starts when its record is due, so a stalled sender cannot hide the stall. A rate of 0 is full speed. */
    void sendAtRate(int perSecond, BooleanSupplier finished, Latencies latencies) throws Exception {
        long dueNanos = System.nanoTime();
        do {
            sendAt(dueNanos, latencies);
            dueNanos = perSecond == 0 ? System.nanoTime() : dueNanos + 1_000_000_000L / perSecond;
        } while (!finished.getAsBoolean() && failure == null);
        flush();
    }

    private void sendAt(long dueNanos, Latencies latencies) {
        for (long wait = dueNanos - System.nanoTime(); wait > 0; wait = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(wait);
        }
        writer.send(nextKey(), nextValue(), error -> {
            latencies.addSince(dueNanos);
            completed(error);
        });
    }

    /** Waits for the callback of every record, and throws if one has failed. */
    void flush() throws Exception {
        writer.flush();
        while (completed.get() < records) {
            LockSupport.parkNanos(50_000);
        }
        if (failure != null) {
            throw new IllegalStateException("a record failed: " + failure, failure);
        }
    }

    long records() {
        return records;
    }

    long bytes() {
        return bytes;
    }

    private void completed(@Nullable Exception error) {
        if (error != null && failure == null) {
            failure = error;
        }
        completed.incrementAndGet();
    }

    private byte[] nextKey() {
        keyIndex = (keyIndex + 1) % keys.length;
        return keys[keyIndex];
    }

    private byte[] nextValue() {
        valueIndex = (valueIndex + 1) % values.length;
        records++;
        bytes += values[valueIndex].length;
        return values[valueIndex];
    }

    @Override
    public void close() throws Exception {
        writer.close();
    }
}
