// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.client.internal.BatchSize;
import io.varve.client.internal.DeliveryTime;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.producer.Reasons;
import io.varve.client.internal.send.PartitionBuffer.Choice;
import io.varve.proto.v1.TopicMetadata;
import io.varve.record.BatchBuilder;
import io.varve.record.Murmur2;
import io.varve.record.RecordLabel;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Routes a topic's records to partitions: by the given partition, or else by the key's murmur2 hash. Keyless records stick to one partition
 * until it has received a batch's size, or has no batch open or in flight. Until the partitions are known, records are kept in send order.
 * <i>Thread-safe.</i>
 */
final class TopicBuffers {
    private static final int NO_LIMIT = Integer.MAX_VALUE;

    final String topic;
    private final BatchSize batchSize;
    private final ProducerBuffer budget;
    private final BufferBackpressure backpressure;
    private final SenderPort sender;
    private final AtomicInteger sticky = new AtomicInteger();
    private volatile PartitionBuffer @Nullable [] partitions;
    private volatile int maxBatchBytes = NO_LIMIT;
    private volatile boolean compacted;
    private volatile boolean allowsDelays;
    private volatile long retentionMs;
    private final List<Waiting> kept = new ArrayList<>(); // guarded by this
    private CompletableFuture<Void> routed = CompletableFuture.completedFuture(null); // guarded by this
    private boolean requesting; // guarded by this
    private boolean closed; // guarded by this
    private boolean forgotten; // guarded by this

    /** When the topic was first found missing, or 0. It is confined to the sender thread. */
    long missingSinceNanos;

    TopicBuffers(
            String topic,
            BatchSize batchSize,
            ProducerBuffer budget,
            BufferBackpressure backpressure,
            SenderPort sender) {
        this.topic = topic;
        this.batchSize = batchSize;
        this.budget = budget;
        this.backpressure = backpressure;
        this.sender = sender;
    }

    /** Returns the partitions' buffers, or an empty list before they are known. */
    List<PartitionBuffer> partitions() {
        PartitionBuffer[] known = partitions;
        return known == null ? List.of() : Arrays.asList(known);
    }

    /** Buffers a record and returns null, or returns an error without notifying the waiter. */
    @Nullable
    VarveException add(
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean hurry) {
        PartitionBuffer[] known = partitions;
        if (known == null) {
            int bytes = sizeUpperBound(key, value, headers);
            VarveException full = backpressure.reserve(bytes, sender::hurry);
            if (full != null) {
                return full;
            }
            if (keep(new KeptRecord(partition, timestampMs, copy(key), copy(value), headers, waiter, bytes, hurry))) {
                return null;
            }
            budget.release(bytes);
            known = partitions;
        }
        return known == null
                ? addAgain(partition, timestampMs, key, value, headers, waiter, hurry)
                : append(known, partition, timestampMs, key, value, headers, waiter, hurry, false);
    }

    /** Handles a record that was refused because the producer is closed, or because it met {@link #forgetIfIdle}. */
    private @Nullable VarveException addAgain(
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean hurry) {
        synchronized (this) { // This also waits for the end of forgetIfIdle.
            if (closed) {
                return Exceptions.of(backpressure.closedBy());
            }
        }
        return sender.buffers(topic).add(partition, timestampMs, key, value, headers, waiter, hurry);
    }

    /** Buffers a conditional append and returns null, or returns an error. */
    @Nullable
    VarveException add(ConditionalBatch records) {
        int bytes = Math.min(records.sizeUpperBound(), maxBatchBytes);
        VarveException full = backpressure.reserve(bytes, sender::hurry);
        if (full != null) {
            return full;
        }
        if (partitions == null && keep(new KeptRecord(null, 0, null, null, List.of(), records, bytes, true))) {
            return null;
        }
        try {
            synchronized (this) {
                PartitionBuffer[] known = partitions;
                if (!forgotten) {
                    return known == null ? Exceptions.of(backpressure.closedBy()) : append(known, records);
                }
            }
        } finally {
            budget.release(bytes);
        }
        return sender.buffers(topic).add(records);
    }

    private @Nullable VarveException append(PartitionBuffer[] known, ConditionalBatch records) {
        SortedSet<Integer> numbers = records.partitions(known.length);
        if (numbers.size() != 1) {
            return Exceptions.of(ConditionalBatch.notOnePartition(topic, numbers));
        }
        if (numbers.first() >= known.length) {
            return Exceptions.of(Reasons.missingPartition(topic, numbers.first(), known.length));
        }
        for (var item : records.items) {
            ErrorDetails refusal = refusal(item.timestampMs(), item.key(), item.headers());
            if (refusal != null) {
                return Exceptions.of(refusal);
            }
        }
        PartitionBuffer buffer = known[numbers.first()];
        int needed = records.sizeUpperBound();
        int bytes = Math.min(needed, maxBatchBytes);
        budget.reserve(bytes); // The caller has waited for this memory.
        PartitionBuffer.Append result = buffer.append(records, bytes);
        sender.look(buffer);
        return switch (result) {
            case CLOSED -> Exceptions.of(backpressure.closedBy());
            case TOO_LARGE -> Exceptions.of(tooLarge("a conditional append", "", needed, bytes));
            default -> null;
        };
    }

    /** The application may reuse its arrays as soon as the send returns. */
    static byte @Nullable [] copy(byte @Nullable [] bytes) {
        return bytes == null ? null : bytes.clone();
    }

    private boolean keep(KeptRecord record) {
        boolean ask;
        synchronized (this) {
            if (partitions != null || closed || forgotten) {
                return false;
            }
            routed = new CompletableFuture<>();
            kept.add(new Waiting(record, System.nanoTime(), routed));
            ask = !requesting;
            requesting = true;
        }
        if (ask) {
            sender.ask(this);
        }
        return true;
    }

    private @Nullable VarveException append(
            PartitionBuffer[] known,
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean hurry,
            boolean forced) {
        int number = partition != null ? partition : partitionOf(key, known.length);
        if (number >= known.length) {
            return Exceptions.of(Reasons.missingPartition(topic, number, known.length));
        }
        ErrorDetails refusal = refusal(timestampMs, key, headers);
        if (refusal != null) {
            return Exceptions.of(refusal);
        }
        Choice choice = partition == null && key == null && known.length > 1 ? Choice.STICKY : Choice.GIVEN;
        int needed = sizeUpperBound(key, value, headers);
        int batchBytes = batchLimit(known[number], needed);
        int reserved = 0;
        while (true) {
            PartitionBuffer buffer = known[number];
            switch (buffer.append(timestampMs, key, value, headers, waiter, needed, batchBytes, reserved, choice)) {
                case DONE -> {
                    if (hurry) {
                        buffer.hurry();
                        sender.look(buffer);
                    }
                    return null;
                }
                case DONE_LOOK -> {
                    if (hurry) {
                        buffer.hurry();
                    }
                    sender.look(buffer);
                    return null;
                }
                case MOVE -> {
                    sender.look(buffer);
                    number = moveSticky(number, known.length);
                    choice = Choice.MOVED;
                }
                case NEEDS_ROOM -> {
                    sender.look(buffer);
                    if (forced) {
                        budget.reserve(batchBytes); // The sender thread frees memory, so it must not wait.
                    } else {
                        if (choice != Choice.GIVEN && buffer.isShareFull()) {
                            number = moveToOtherLeader(number, known);
                            choice = Choice.MOVED;
                        }
                        VarveException full = backpressure.reserve(known[number], batchBytes, sender::hurry);
                        if (full != null) {
                            return full;
                        }
                    }
                    reserved = batchBytes;
                }
                case TOO_LARGE -> {
                    return Exceptions.of(tooLarge("a record", ", " + RecordLabel.key(key) + ",", needed, batchBytes));
                }
                case CLOSED -> {
                    return addAgain(partition, timestampMs, key, value, headers, waiter, hurry);
                }
            }
        }
    }

    private int partitionOf(byte @Nullable [] key, int count) {
        return key != null ? Murmur2.partitionOf(key, count) : Math.min(sticky.get(), count - 1);
    }

    /** Sends keyless records to the next partition whose leader's share has room, if there is one. */
    private int moveToOtherLeader(int from, PartitionBuffer[] known) {
        for (int i = 1; i < known.length; i++) {
            int next = (from + i) % known.length;
            if (!known[next].isShareFull()) {
                sticky.set(next);
                return next;
            }
        }
        return from;
    }

    private int batchLimit(PartitionBuffer buffer, int recordBytes) {
        int fullBytes = buffer.hasBacklog() ? batchSize.backlogBytes(buffer.roundTripNanos) : batchSize.bytes();
        return Math.min(Math.max(fullBytes, recordBytes), maxBatchBytes);
    }

    /** Returns why the topic's configs do not allow a record, or null if they do. */
    private @Nullable ErrorDetails refusal(long timestampMs, byte @Nullable [] key, List<Header> headers) {
        if (key == null && compacted) {
            return withoutKey();
        }
        return DeliveryTime.refusal(topic, allowsDelays, retentionMs, headers, timestampMs); // Q14
    }

    /** Chooses another sticky partition, unless another thread has just done so, and returns it. */
    private int moveSticky(int from, int count) {
        int next = ThreadLocalRandom.current().nextInt(count - 1);
        sticky.compareAndSet(from, next >= from ? next + 1 : next);
        return Math.min(sticky.get(), count - 1);
    }

    /**
     * Applies the topic's metadata. The kept records go to their partitions first, so that no later record overtakes them.
     *
     * @param refused receives each kept record that cannot be appended
     */
    synchronized void publish(TopicMetadata metadata, BufferFactory factory, Refused refused) {
        PartitionBuffer[] before = partitions;
        int had = before == null ? 0 : before.length;
        int count = metadata.getPartitionsCount();
        maxBatchBytes = metadata.getMaxMessageBytes() > 0 ? metadata.getMaxMessageBytes() : NO_LIMIT;
        compacted = metadata.getCompacted();
        retentionMs = metadata.getRetentionMs();
        allowsDelays = metadata.getDelayedDelivery();
        if (count <= had || closed) {
            return;
        }
        PartitionBuffer[] now = before == null ? new PartitionBuffer[count] : Arrays.copyOf(before, count);
        for (int i = had; i < count; i++) {
            now[i] = factory.create(i);
        }
        for (PartitionBuffer buffer : now) {
            buffer.shareMemoryWith(count);
        }
        if (before == null) {
            sticky.set(ThreadLocalRandom.current().nextInt(count));
        }
        for (Waiting waiting : kept) {
            KeptRecord r = waiting.record;
            budget.release(r.reservedBytes);
            VarveException error = r.waiter instanceof ConditionalBatch records
                    ? append(now, records)
                    : append(now, r.partition, r.timestampMs, r.key, r.value, r.headers, r.waiter, r.hurry, true);
            if (error != null) {
                refused.report(r.waiter, error);
            }
        }
        requesting = false;
        partitions = now;
        kept.forEach(waiting -> waiting.routed.complete(null));
        kept.clear();
    }

    /** Fails the kept records that have waited at least for the given time, and returns whether others remain. */
    synchronized boolean giveUp(long waitNanos, VarveException error, Callbacks callbacks, Counts counts) {
        long now = System.nanoTime();
        List<Waiting> expired = kept.stream()
                .takeWhile(waiting -> now - waiting.sinceNanos >= waitNanos)
                .toList();
        kept.subList(0, expired.size()).clear();
        requesting = !kept.isEmpty();
        expired.forEach(waiting -> budget.release(waiting.record.reservedBytes)); // A callback may need this memory.
        callbacks.run(() -> {
            for (Waiting waiting : expired) {
                counts.recordsFailed.increment();
                Waiters.failed(waiting.record.waiter, error);
                waiting.routed.complete(null);
            }
        });
        return requesting;
    }

    /** Refuses further records. The caller must fail the kept ones with {@link #giveUp}. */
    synchronized void close() {
        closed = true;
        for (PartitionBuffer buffer : partitions()) {
            buffer.close();
        }
    }

    /**
     * Removes this topic from the producer's topics if no partition has had a batch since the previous call, and returns
     * whether it did. A send that has already looked it up continues with its successor.
     */
    synchronized boolean forgetIfIdle(Map<String, TopicBuffers> topics) {
        forgotten = kept.isEmpty();
        for (PartitionBuffer buffer : partitions()) {
            forgotten &= buffer.closeIfIdle();
        }
        if (forgotten) {
            partitions().forEach(buffer -> buffer.forgotten = true);
            topics.remove(topic);
        } else {
            partitions().forEach(PartitionBuffer::reopen);
        }
        return forgotten;
    }

    /** Returns a future that completes when the currently kept records have been routed or have failed. */
    synchronized CompletableFuture<Void> routed() {
        return routed;
    }

    private static int sizeUpperBound(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        return BatchBuilder.sizeUpperBound(
                key == null ? 0 : key.length, value == null ? 0 : value.length, headers, ClientHeaders.ACCESS);
    }

    private ErrorDetails tooLarge(String what, String label, int neededBytes, int limitBytes) {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "MESSAGE_TOO_LARGE",
                what + " of up to " + Sizes.of(neededBytes, limitBytes) + label + " is larger than the "
                        + Sizes.of(limitBytes, neededBytes) + " that topic " + topic + " accepts in a batch",
                "send smaller records, or increase the topic's max.message.bytes",
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic, "limit", Integer.toString(limitBytes), "actual", Integer.toString(neededBytes)),
                null);
    }

    private ErrorDetails withoutKey() {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "INVALID_RECORD",
                "topic " + topic + " is compacted and keeps the last record of each key, but this record has no key",
                "give the record a key, or set cleanup.policy=delete",
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic),
                null);
    }

    static ErrorDetails closed() {
        return Errors.local(ErrorCode.CANCELLED, "CLOSED", "the producer was closed", "");
    }

    /** Requests to the sender, which any thread may make. */
    interface SenderPort {
        /** Returns a topic's buffers, which it creates if necessary. */
        TopicBuffers buffers(String topic);

        /** Notifies the sender that a partition has batches. */
        void look(PartitionBuffer buffer);

        /** Requests a topic's metadata for the records that wait for it. */
        void ask(TopicBuffers topic);

        /** Sends open batches without waiting for more records. */
        void hurry();
    }

    /** Creates the buffer of a partition. */
    interface BufferFactory {
        PartitionBuffer create(int partition);
    }

    /** Receives the failure of a kept record. */
    interface Refused {
        void report(Object waiter, VarveException error);
    }

    /** A kept record, with the future for which a flush waits if no later record is kept yet. */
    private record Waiting(KeptRecord record, long sinceNanos, CompletableFuture<Void> routed) {}

    /** A record whose partition cannot be chosen yet. */
    record KeptRecord(
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            long reservedBytes,
            boolean hurry) {}
}
