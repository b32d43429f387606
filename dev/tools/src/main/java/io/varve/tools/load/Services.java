// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Latencies;
import io.varve.tools.Ledger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The clients of a fleet of services: many producers of keyed records, and one consumer group that must receive every
 * record. A value begins with its number and the time at which it was due. One thread calls the methods and sends for
 * all producers, and each consumer has a thread of its own.
 */
final class Services implements AutoCloseable {
    private static final int VALUE_BYTES = 1024;
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    private final Driver driver;
    private final Options options;
    private final int keys;
    private final long createdNanos = System.nanoTime();
    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[] payload = new byte[VALUE_BYTES];
    private final List<Driver.LogWriter> producers = new ArrayList<>();
    private final List<CompletableFuture<Void>> consumers = new ArrayList<>();
    private final AtomicIntegerArray assignedPartitions;
    private final Ledger ledger = new Ledger(0);
    private volatile @Nullable Latencies latencies;
    private volatile @Nullable Exception failure;
    private volatile boolean isClosed;
    private int records;

    Services(Driver driver, Options options) {
        this.driver = driver;
        this.options = options;
        keys = options.number("keys");
        assignedPartitions = new AtomicIntegerArray(options.number("consumers"));
        random.nextBytes(payload);
    }

    /** Returns when the group is balanced, and has received a record from every producer in every partition. */
    void start(Executor threads) throws Exception {
        for (int i = 0; i < assignedPartitions.length(); i++) {
            int member = i;
            consumers.add(CompletableFuture.runAsync(() -> consume(member), threads));
        }
        for (int i = 0; i < options.number("producers"); i++) {
            Driver.LogWriter producer = driver.writer(options.text("topic"), options, this::completed);
            producers.add(producer);
            for (int partition = 0; partition < options.partitions(); partition++) {
                send(producer, partition, System.nanoTime());
            }
        }
        flush();
        for (long beganNanos = System.nanoTime(); !isBalanced(); Thread.sleep(20)) {
            throwIfFailed();
            if (System.nanoTime() - beganNanos > JOIN_TIMEOUT.toNanos()) {
                throw new IllegalStateException("after %d s, the group's members have %s of %d partitions"
                        .formatted(JOIN_TIMEOUT.toSeconds(), assignedPartitions, options.partitions()));
            }
        }
        drain();
    }

    private boolean isBalanced() {
        int share = options.partitions() / assignedPartitions.length();
        return IntStream.range(0, assignedPartitions.length())
                .map(assignedPartitions::get)
                .allMatch(assigned -> assigned == share || assigned == share + 1);
    }

    /** The group is named after the topic, so it continues where the consumers of the previous run stopped. */
    private void consume(int member) {
        String topic = options.text("topic");
        try (Driver.Reader reader = driver.reader(topic, options.partitions(), topic)) {
            while (!isClosed) {
                reader.poll(POLL, (partition, offset, value) -> received(ByteBuffer.wrap(value)));
                assignedPartitions.set(member, reader.assignedPartitions());
            }
        } catch (Exception e) {
            completed(e);
        }
    }

    private void received(ByteBuffer value) {
        int number = value.getInt();
        long dueNanos = value.getLong();
        // A rebalance can repeat records, also those of the previous run.
        if (dueNanos - createdNanos >= 0) {
            Latencies timed = latencies;
            if (timed != null) {
                timed.addSince(dueNanos);
            }
            ledger.finished(number, dueNanos);
        }
    }

    /** Sends until either limit is reached. The duration ends with the last acknowledgement. */
    Map<String, Number> run(Options limits) throws Exception {
        int rate = limits.number("rate");
        long limitNanos = Long.parseLong(limits.text("millis")) * 1_000_000;
        long maxRecords = Long.parseLong(limits.text("bytes")) / VALUE_BYTES;
        Latencies timed = new Latencies();
        latencies = rate == 0 ? null : timed;
        long startNanos = System.nanoTime();
        long sent = 0;
        for (; System.nanoTime() - startNanos < limitNanos && sent < maxRecords && failure == null; sent++) {
            long dueNanos = startNanos + (rate == 0 ? 0 : sent * 1_000_000_000 / rate);
            for (long wait = dueNanos - System.nanoTime(); wait > 0; wait = dueNanos - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            send(producers.get(records % producers.size()), null, dueNanos);
        }
        flush();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        if (rate > 0) {
            drain(); // The slowest records belong in the percentiles.
        }
        Map<String, Number> result = timed.percentiles();
        result.putAll(Map.of("duration", seconds, "records", sent, "bytes", sent * VALUE_BYTES));
        return result;
    }

    private void send(Driver.LogWriter producer, @Nullable Integer partition, long dueNanos) throws Exception {
        byte[] value = payload.clone();
        ByteBuffer.wrap(value).putInt(records++).putLong(dueNanos);
        byte[] key = ByteBuffer.allocate(4).putInt(random.nextInt(keys)).array();
        producer.send(partition, key, value, 0);
    }

    private void flush() throws Exception {
        for (Driver.LogWriter producer : producers) {
            producer.flush();
        }
        throwIfFailed();
    }

    /** Waits until the group has received every record, and throws if it stops short of that. */
    void drain() throws InterruptedException {
        ledger.awaitFinished(records);
        throwIfFailed();
    }

    private void completed(@Nullable Exception error) {
        if (error != null && failure == null) {
            failure = error;
        }
    }

    private void throwIfFailed() {
        if (failure != null) {
            throw new IllegalStateException("a client failed: " + failure, failure);
        }
    }

    long records() {
        return records;
    }

    @Override
    public void close() throws Exception {
        isClosed = true;
        for (Driver.LogWriter producer : producers) {
            producer.close();
        }
        consumers.forEach(CompletableFuture::join);
    }
}
