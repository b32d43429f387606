// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import io.varve.tools.Pace;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.BooleanSupplier;

/** Reads a topic, and checks that no offset is skipped or repeated. Only one thread may use it at a time. */
final class Receiver implements Driver.Handler, AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Readers stay away from the end of the log, where Kafka's consumer would wait for fetch.max.wait.ms. */
    private static final double SHARE_READ = 0.95;

    private final Driver.Reader reader;
    private final long[] positions;
    private final long[] limits;
    private final BitSet rewound = new BitSet();
    private byte[] lastValue = {};
    private long records;
    private long bytes;

    Receiver(Driver.Reader reader, int partitions) {
        this.reader = reader;
        positions = new long[partitions];
        limits = new long[partitions];
    }

    /** Waits until the consumer has all partitions and its first records. */
    void prime() {
        Arrays.setAll(limits, partition -> (long) (reader.endOffset(partition) * SHARE_READ));
        pollUntil(() -> records > 0 && reader.assignedPartitions() == positions.length);
    }

    /** Reads until the deadline, and starts each partition again when it is almost at its end. */
    void readRepeatedly(long deadlineNanos, Pace pace) {
        do {
            long before = records;
            pollAndRewind();
            pace.await(records - before);
        } while (System.nanoTime() - deadlineNanos < 0);
    }

    /** Reads until every partition has been rewound, which leaves in the page cache what later runs will read. */
    void readEverything() {
        while (rewound.cardinality() < positions.length) {
            pollAndRewind();
        }
    }

    private void pollAndRewind() {
        reader.poll(POLL, this);
        for (int partition = 0; partition < positions.length; partition++) {
            if (positions[partition] > limits[partition]) {
                reader.rewind(partition);
                positions[partition] = 0;
                rewound.set(partition);
            }
        }
    }

    /** Reads until the deadline, or until the topic is almost at its end. */
    void readOnce(long deadlineNanos) {
        long wanted = Arrays.stream(limits).sum();
        do {
            reader.poll(POLL, this);
        } while (records < wanted && System.nanoTime() - deadlineNanos < 0);
    }

    /** Waits for the next record, which must have this value. */
    void expect(byte[] value) {
        long before = records;
        pollUntil(() -> records > before);
        if (records != before + 1 || !Arrays.equals(value, lastValue)) {
            throw new IllegalStateException("record " + before + " is not the one that was sent");
        }
    }

    private void pollUntil(BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IllegalStateException("no record arrived within " + TIMEOUT.toSeconds() + " s");
            }
            reader.poll(POLL, this);
        }
    }

    @Override
    public void received(int partition, long offset, byte[] value) {
        if (offset != positions[partition]) {
            throw new IllegalStateException(
                    "partition " + partition + " delivered offset " + offset + " instead of " + positions[partition]);
        }
        positions[partition]++;
        records++;
        bytes += value.length;
        lastValue = value;
    }

    long records() {
        return records;
    }

    long bytes() {
        return bytes;
    }

    @Override
    public void close() throws Exception {
        reader.close();
    }
}
