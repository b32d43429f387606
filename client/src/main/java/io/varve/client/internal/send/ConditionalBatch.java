// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.RecordMetadata;
import io.varve.client.SendCallback;
import io.varve.client.VarveException;
import io.varve.client.internal.Errors;
import io.varve.client.internal.producer.TopicShape;
import io.varve.record.BatchBuilder;
import java.util.List;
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

    private int stored; // confined to the callback thread

    ConditionalBatch(long expectedEndOffset, List<Item> items) {
        this.expectedEndOffset = expectedEndOffset;
        this.items = items;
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
