// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.node.partition.CommittedConsumer.Entry;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.storage.Chunk;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Acts as the producers and the transaction coordinator of a replica set, and remembers what a committed reader may get. */
final class TransactionHistory {
    static final long PLAIN = BatchHeader.NO_PRODUCER_ID;

    private static final class Producer {
        final List<Entry> open = new ArrayList<>();
        short epoch;
        int sequence;
    }

    private final ReplicaSet replicas;
    private final Map<Long, Producer> producers = new TreeMap<>();
    private final List<Entry> committed = new ArrayList<>();
    private long decisions;
    private long endOffset;

    TransactionHistory(ReplicaSet replicas) {
        this.replicas = replicas;
    }

    /** Appends one batch of {@code KEY=VALUE} records, or {@code KEY} for a tombstone, and returns its offset. */
    long send(long producerId, String... records) throws Exception {
        Producer producer = producers.computeIfAbsent(producerId, id -> new Producer());
        long baseOffset = endOffset;
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
        for (String record : records) {
            String[] parts = record.split("=", -1);
            Entry entry = new Entry(endOffset++, parts[0], parts.length == 1 ? null : parts[1]);
            builder.tryAppend(1000, bytes(entry.key()), bytes(entry.value()), List.of());
            (producerId == PLAIN ? committed : producer.open).add(entry);
        }
        ByteBuffer batch = builder.build();
        CoordinatorCheck check = null;
        if (producerId != PLAIN) {
            BatchHeader.setProducer(batch, 0, producerId, producer.epoch, producer.sequence, true);
            producer.sequence += records.length;
            CoordinatorPosition position = new CoordinatorPosition(1, decisions + 1);
            check = callback -> callback.accept(new CoordinatorCheck.Admitted(position));
        }
        return requireAppended(append(batch, check), baseOffset);
    }

    /** Writes a record to an isolated leader, which truncates it when it follows again. */
    void sendUncommitted() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 16);
        builder.tryAppend(1000, bytes("truncated"), bytes("truncated"), List.of());
        var unused = append(builder.build(), null);
        ReplicaSet.until(() -> replicas.leader().log.flushedEndOffset() > endOffset);
    }

    private CompletableFuture<AppendResult> append(ByteBuffer batch, @Nullable CoordinatorCheck check) {
        Chunk chunk = Chunk.of(UnpooledByteBufAllocator.DEFAULT.directBuffer().writeBytes(batch));
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        replicas.leader()
                .partition
                .append(new Append(
                        chunk,
                        AckLevel.ALL,
                        Append.ANY_EPOCH,
                        deadline(),
                        result::complete,
                        false,
                        check,
                        Append.ANY_OFFSET));
        return result;
    }

    /** Appends a marker, and returns its offset. Producers with an even id use V2, which raises the epoch. */
    long end(long producerId, boolean commit) throws Exception {
        Producer producer = producers.computeIfAbsent(producerId, id -> new Producer());
        if (producerId % 2 == 0) {
            producer.epoch++;
            producer.sequence = 0;
        }
        if (commit) {
            committed.addAll(producer.open);
        }
        producer.open.clear();
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        replicas.leader()
                .partition
                .appendMarker(
                        new TransactionMarker(producerId, producer.epoch, commit, 1),
                        new CoordinatorPosition(1, ++decisions),
                        Append.ANY_EPOCH,
                        deadline(),
                        result::complete);
        return requireAppended(result, endOffset++);
    }

    long lastStableOffset() {
        return producers.values().stream()
                .flatMap(producer -> producer.open.stream())
                .mapToLong(Entry::offset)
                .min()
                .orElse(endOffset);
    }

    /** Returns the committed records below the last stable offset, as if nothing was compacted. */
    List<Entry> visible() {
        long stable = lastStableOffset();
        return committed.stream()
                .filter(entry -> entry.offset() < stable)
                .sorted(Comparator.comparingLong(Entry::offset))
                .toList();
    }

    /** Returns the last record of each key that is not deleted, in offset order. */
    static List<Entry> latest(List<Entry> entries) {
        Map<String, Entry> byKey = new HashMap<>();
        entries.forEach(entry -> byKey.put(entry.key(), entry));
        return byKey.values().stream()
                .filter(entry -> entry.value() != null)
                .sorted(Comparator.comparingLong(Entry::offset))
                .toList();
    }

    private static long requireAppended(CompletableFuture<AppendResult> result, long offset) throws Exception {
        assertThat(ReplicaSet.get(result))
                .isInstanceOfSatisfying(
                        AppendResult.Appended.class,
                        appended -> assertThat(appended.baseOffset()).isEqualTo(offset));
        return offset;
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    }
}
