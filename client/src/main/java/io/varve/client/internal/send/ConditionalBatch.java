// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.VarveException;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.producer.Batch;
import io.varve.client.internal.producer.TopicShape;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.KeyCondition;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The serialized records of a conditional append, and the callback of each of them. */
final class ConditionalBatch implements SendCallback {
    /** A serialized record, which owns its arrays. */
    record Item(
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers) {

        long sizeUpperBound() {
            return BatchBuilder.sizeUpperBound(
                    key == null ? 0 : key.length, value == null ? 0 : value.length, headers, ClientHeaders.ACCESS);
        }
    }

    final long expectedEndOffset;
    final List<Item> items;

    /** Completes with the metadata of the last record. */
    final CompletableFuture<RecordMetadata> result = new CompletableFuture<>();

    private int stored; // confined to the thread that reports the outcome

    /** Whether only a blocked thread waits for the result, so that the sender may complete it. */
    final boolean isBlocking;

    /** @throws VarveException if the condition is on a key, and the records do not share one */
    ConditionalBatch(long expectedEndOffset, List<Item> items, boolean isBlocking) {
        byte[] key = items.get(0).key();
        if (expectedEndOffset == KeyCondition.AS_END_OFFSET
                && (key == null || !items.stream().allMatch(item -> Arrays.equals(key, item.key())))) {
            throw Exceptions.of(Errors.local(
                    ErrorCode.INVALID_ARGUMENT,
                    "INVALID_RECORD",
                    "a condition covers one key, but its records have " + (key == null ? "none" : "different keys"),
                    "give the records the same key"));
        }
        this.isBlocking = isBlocking;
        this.expectedEndOffset = expectedEndOffset;
        this.items = items;
    }

    /** Encodes the parts of a joined batch. Each attempt has bytes of its own, which the garbage collector frees. */
    static ByteBuf encode(Batch joined, BatchCodec codec) {
        List<Item> all = joined.parts().stream()
                .flatMap(part -> Objects.requireNonNull(((RecordBatch) part.content()).conditional).items.stream())
                .toList();
        int bytes = (int) all.stream().mapToLong(Item::sizeUpperBound).sum();
        BatchBuilder builder = new BatchBuilder(codec, bytes, bytes);
        all.forEach(item ->
                builder.tryAppend(item.timestampMs(), item.key(), item.value(), item.headers(), ClientHeaders.ACCESS));
        return Unpooled.wrappedBuffer(builder.build(joined.producerId(), joined.producerEpoch(), joined.sequence()));
    }

    int sizeUpperBound() {
        return (int) Math.min(
                Integer.MAX_VALUE,
                items.stream().mapToLong(Item::sizeUpperBound).sum());
    }

    /** Returns the partitions to which the records lead. A valid append has exactly one. */
    SortedSet<Integer> partitions(TopicShape shape) {
        SortedSet<Integer> partitions = new TreeSet<>();
        for (Item item : items) {
            if (item.partition() != null || item.key() != null || shape.partitionCount() == 1) {
                partitions.add(shape.partitionOf(item.partition(), item.key(), 0));
            }
        }
        return partitions;
    }

    static ErrorDetails notOnePartition(String topic, SortedSet<Integer> partitions) {
        return Errors.local(
                ErrorCode.INVALID_ARGUMENT,
                "INVALID_REQUEST",
                "a conditional append writes to one partition of topic " + topic + ", but its records "
                        + (partitions.isEmpty()
                                ? "have neither a partition nor a key"
                                : "lead to partitions " + partitions),
                "give the records the same partition or the same key");
    }

    @Override
    public void onCompletion(@Nullable RecordMetadata metadata, @Nullable VarveException error) {
        if (error != null) {
            result.completeExceptionally(error);
        } else if (++stored == items.size()) {
            result.complete(metadata);
        }
    }
}
