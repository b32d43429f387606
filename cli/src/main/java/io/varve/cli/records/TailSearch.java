// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.OutOfRange;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.CorruptRecordException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Finds the offset at which the last N records of a partition begin. Compaction and transactions leave gaps in the offsets, so the search reads
 * the last N offsets, and widens that range until it holds enough records. Confined to one thread.
 */
final class TailSearch {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int GROWTH_FACTOR = 8;

    private final Consumer<byte[], byte[]> consumer;
    private final TimeRange times;
    private final int wanted;
    private final Duration timeout;

    private TailSearch(Consumer<byte[], byte[]> consumer, TimeRange times, int wanted, Duration timeout) {
        this.consumer = consumer;
        this.times = times;
        this.wanted = wanted;
        this.timeout = timeout;
    }

    /** Returns a copy of the plan that starts with the last {@code wanted} records of each partition. */
    static ReadPlan narrow(VarveClient client, ReadPlan plan, int wanted, Duration timeout) {
        try (Consumer<byte[], byte[]> consumer = client.consumer()
                .isolation(plan.isolation())
                .onOutOfRange(OutOfRange.FAIL)
                .build()) {
            return plan.beginningAt(new TailSearch(consumer, plan.times(), wanted, timeout)::begin);
        }
    }

    private long begin(TopicPartition partition, ReadPlan.Range range) {
        long end = range.endSoFar();
        if (wanted == 0 || end <= range.begin()) {
            return end;
        }
        for (long width = wanted; ; width *= GROWTH_FACTOR) {
            long from = Math.max(range.begin(), end - width);
            Deque<Long> last = lastOffsets(partition, from, end);
            if (last.size() == wanted) {
                return last.getFirst();
            }
            if (from == range.begin()) {
                return from;
            }
        }
    }

    private Deque<Long> lastOffsets(TopicPartition partition, long from, long end) {
        Deque<Long> last = new ArrayDeque<>();
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        long progressNanos = System.nanoTime();
        for (long before = from; before < end; before = consumer.position(partition)) {
            ConsumerRecords<byte[], byte[]> records;
            try {
                records = consumer.poll(POLL);
            } catch (CorruptRecordException e) { // The batch is reported later if it lies among the last records.
                consumer.seek(partition, MalformedBatch.of(e).endOffset());
                continue;
            }
            for (ConsumerRecord<byte[], byte[]> each : records) {
                if (each.offset() < end && times.contains(each.timestampMs())) {
                    last.addLast(each.offset());
                }
                if (last.size() > wanted) {
                    last.removeFirst();
                }
            }
            if (consumer.position(partition) > before) {
                progressNanos = System.nanoTime();
            } else if (System.nanoTime() - progressNanos > timeout.toNanos()) {
                throw Reading.timeoutFailure(partition, consumer.position(partition), end, timeout);
            }
        }
        return last;
    }
}
