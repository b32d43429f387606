// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.demo;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The records that a consumer read or a replica stored, for comparison with the ledger. Confined to one thread. Any thread may call {@link #records},
 * and the other methods once the writing thread has ended.
 */
final class ObservedRecords {
    private final byte[] times;
    private final int[] lastNumbers;
    private final int[] checksums;
    private final int[] partitions;
    private final long[] offsets;
    private final AtomicLong records = new AtomicLong();
    private long neverSent;
    private long outOfOrder;

    ObservedRecords(int records, int partitionCount) {
        times = new byte[records];
        checksums = new int[records];
        partitions = new int[records];
        offsets = new long[records];
        lastNumbers = new int[partitionCount];
        Arrays.fill(lastNumbers, -1);
    }

    /** Returns the key of the record with this number. */
    static byte[] key(int number) {
        return String.valueOf(number).getBytes(StandardCharsets.US_ASCII);
    }

    /** Adds a record. Calls must be in offset order within a partition. */
    void saw(int partition, long offset, byte @Nullable [] key, byte @Nullable [] value) {
        int number = number(key);
        if (number < 0 || value == null || partition >= lastNumbers.length) {
            neverSent++;
        } else {
            // A duplicate does not also count as out of order.
            outOfOrder += times[number] == 0 && number < lastNumbers[partition] ? 1 : 0;
            lastNumbers[partition] = Math.max(number, lastNumbers[partition]);
            if (times[number] == 0) {
                checksums[number] = SentRecords.checksum(value);
                partitions[number] = partition;
                offsets[number] = offset;
            }
            times[number] += times[number] < Byte.MAX_VALUE ? 1 : 0;
        }
        records.incrementAndGet();
    }

    private int number(byte @Nullable [] key) {
        if (key == null) {
            return -1;
        }
        try {
            int number = Integer.parseInt(new String(key, StandardCharsets.US_ASCII));
            return number < times.length ? number : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    long records() {
        return records.get();
    }

    int times(int number) {
        return times[number];
    }

    Comparison compare(SentRecords ledger) {
        return compare(List.of(this), ledger);
    }

    /** Compares the combined records of several observers with the ledger. The order is checked for each observer separately. */
    static Comparison compare(List<ObservedRecords> observers, SentRecords ledger) {
        long lost = 0;
        long duplicated = 0;
        long different = 0;
        for (int number = 0; number < ledger.records(); number++) {
            int times = 0;
            boolean agree = true;
            for (ObservedRecords observer : observers) {
                times += observer.times[number];
                agree &= observer.agrees(number, ledger);
            }
            lost += times == 0 && ledger.isAcknowledged(number) ? 1 : 0;
            duplicated += Math.max(0, times - 1);
            different += agree ? 0 : 1;
        }
        return new Comparison(
                observers.stream().mapToLong(ObservedRecords::records).sum(),
                lost,
                duplicated,
                different,
                observers.stream().mapToLong(observer -> observer.outOfOrder).sum(),
                observers.stream().mapToLong(observer -> observer.neverSent).sum());
    }

    private boolean agrees(int number, SentRecords ledger) {
        return times[number] == 0 || ledger.agrees(number, partitions[number], offsets[number], checksums[number]);
    }
}
