// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.TransactionMarker;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads with {@code read_committed} as Kafka's consumer does: it drops a producer's records from a listed first offset until an abort marker. */
final class CommittedConsumer implements ReadListener {
    /** The value is null for a tombstone. */
    record Entry(long offset, String key, @Nullable String value) {}

    private final List<Entry> entries = new ArrayList<>();
    private final CompletableFuture<List<Entry>> result = new CompletableFuture<>();
    private final long fromOffset;
    private final long endOffset;
    private final int fetchBytes;

    private CommittedConsumer(long fromOffset, long endOffset, int fetchBytes) {
        this.fromOffset = fromOffset;
        this.endOffset = endOffset;
        this.fetchBytes = fetchBytes;
    }

    static long lastStableOffset(Partition leader) throws Exception {
        return ((OffsetAnswer.Found) ReplicaSet.get(leader.end(ReadIsolation.COMMITTED))).offset();
    }

    /** Reads up to the last stable offset. */
    static List<Entry> read(Partition leader, long fromOffset, int fetchBytes) throws Exception {
        CommittedConsumer consumer = new CommittedConsumer(fromOffset, lastStableOffset(leader), fetchBytes);
        PartitionReader reader = leader.read(
                new ReadRequest(
                        fromOffset, 0, Append.ANY_EPOCH, Long.MAX_VALUE, Integer.MAX_VALUE, ReadIsolation.COMMITTED),
                consumer);
        try {
            return ReplicaSet.get(consumer.result);
        } finally {
            reader.close();
        }
    }

    @Override
    public int permit(int wantedBytes) {
        return Math.min(wantedBytes, fetchBytes);
    }

    @Override
    public void onDelivery(Delivery delivery) {
        Queue<AbortedRange> listed = new ArrayDeque<>(delivery.aborted());
        Set<Long> aborting = new HashSet<>();
        BatchReader batches = BatchReader.withControl(delivery.batches().nioBuffer(), 1 << 20);
        while (batches.hasNext()) {
            LogRecord record = batches.next();
            while (!listed.isEmpty() && listed.element().firstOffset() <= record.offset()) {
                aborting.add(listed.remove().producerId());
            }
            TransactionMarker marker = batches.marker();
            if (marker != null && !marker.commit()) {
                aborting.remove(batches.producerId());
            } else if (marker == null && !aborting.contains(batches.producerId()) && record.offset() >= fromOffset) {
                entries.add(new Entry(record.offset(), String.valueOf(text(record.key())), text(record.value())));
            }
        }
        delivery.batches().release();
        if (delivery.nextOffset() >= endOffset) {
            result.complete(List.copyOf(entries));
        }
    }

    private static @Nullable String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : StandardCharsets.UTF_8.decode(bytes).toString();
    }

    @Override
    public void onEnd(RejectReason reason, String message) {
        result.completeExceptionally(new AssertionError(reason + ": " + message));
    }
}
