// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.VarveException;
import io.varve.client.internal.BatchSize;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.Connections;
import io.varve.client.internal.DeliveryTime;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.producer.Reasons;
import io.varve.client.internal.producer.TopicShape;
import io.varve.client.internal.send.PartitionBuffer.Choice;
import io.varve.record.BatchBuilder;
import io.varve.record.RecordLabel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Routes a topic's records to partitions: by the given partition, or else by the key's murmur2 hash. Keyless records stick to one partition
 * until it has received a batch's size, or has no batch open or in flight. A record whose partition is not known is kept, in send order, until metadata arrives.
 * <i>Thread-safe.</i>
 */
final class TopicBuffers {
    final String topic;
    private final BatchSize batchSize;
    private final ProducerBuffer budget;
    private final BufferBackpressure backpressure;
    private final SenderPort sender;
    private final AtomicInteger sticky = new AtomicInteger();
    private volatile @Nullable Layout layout;
    private final List<Waiting> kept = new ArrayList<>(); // guarded by this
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
        Layout known = layout;
        return known == null ? List.of() : Arrays.asList(known.buffers);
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
        Layout known = layout;
        if (known != null && (partition == null || partition < known.buffers.length)) {
            return append(known, partition, timestampMs, key, value, headers, waiter, hurry, false);
        }
        int bytes = sizeUpperBound(key, value, headers);
        VarveException full = backpressure.reserve(bytes, sender::hurry);
        if (full != null) {
            return full;
        }
        if (keep(
                known, new KeptRecord(partition, timestampMs, copy(key), copy(value), headers, waiter, bytes, hurry))) {
            return null;
        }
        budget.release(bytes);
        return addAgain(partition, timestampMs, key, value, headers, waiter, hurry);
    }

    /** Handles a record that was refused because the producer is closed, or because it met {@link #forgetIfIdle} or {@link #publish}. */
    private @Nullable VarveException addAgain(
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean hurry) {
        synchronized (this) { // This also waits for the end of those methods.
            if (closed) {
                return Exceptions.of(backpressure.closedBy());
            }
        }
        return sender.buffers(topic).add(partition, timestampMs, key, value, headers, waiter, hurry);
    }

    /** Buffers a conditional append and returns null, or returns an error. */
    @Nullable
    VarveException add(ConditionalBatch records) {
        Layout seen = layout;
        int bytes = Math.min(records.sizeUpperBound(), seen == null ? Integer.MAX_VALUE : seen.shape.maxBatchBytes());
        VarveException full = backpressure.reserve(bytes, sender::hurry);
        if (full != null) {
            return full;
        }
        KeptRecord record = KeptRecord.of(records, bytes);
        if ((seen == null || !record.hasPartitionIn(seen.shape)) && keep(seen, record)) {
            return null;
        }
        try {
            synchronized (this) {
                Layout known = layout;
                if (!forgotten) {
                    return known == null ? Exceptions.of(backpressure.closedBy()) : append(known, records);
                }
            }
        } finally {
            budget.release(bytes);
        }
        return sender.buffers(topic).add(records);
    }

    private @Nullable VarveException append(Layout known, ConditionalBatch records) {
        SortedSet<Integer> numbers = records.partitions(known.shape);
        if (numbers.size() != 1) {
            return Exceptions.of(ConditionalBatch.notOnePartition(topic, numbers));
        }
        if (numbers.first() >= known.buffers.length) {
            return Exceptions.of(Reasons.missingPartition(topic, numbers.first(), known.buffers.length));
        }
        for (var item : records.items) {
            ErrorDetails refusal =
                    refusal(known.shape, item.partition(), item.timestampMs(), item.key(), item.headers());
            if (refusal != null) {
                return Exceptions.of(refusal);
            }
        }
        PartitionBuffer buffer = known.buffers[numbers.first()];
        int needed = records.sizeUpperBound();
        int bytes = Math.min(needed, known.shape.maxBatchBytes());
        budget.reserve(bytes); // The caller has waited for this memory.
        PartitionBuffer.Append result = buffer.append(records, bytes);
        sender.look(buffer);
        return switch (result) {
            case CLOSED -> Exceptions.of(backpressure.closedBy());
            case TOO_LARGE -> Exceptions.of(Reasons.tooLarge(topic, "a conditional append", "", needed, bytes));
            default -> null;
        };
    }

    /** The application may reuse its arrays as soon as the send returns. */
    static byte @Nullable [] copy(byte @Nullable [] bytes) {
        return bytes == null ? null : bytes.clone();
    }

    private boolean keep(@Nullable Layout seen, KeptRecord record) {
        boolean ask;
        synchronized (this) {
            if (layout != seen || closed || forgotten) {
                return false;
            }
            kept.add(new Waiting(record, System.nanoTime(), new CompletableFuture<>()));
            ask = !requesting;
            requesting = true;
        }
        if (ask) {
            sender.ask(this);
        }
        return true;
    }

    private @Nullable VarveException append(
            Layout current,
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean hurry,
            boolean forced) {
        PartitionBuffer[] known = current.buffers;
        int number = current.shape.partitionOf(partition, key, sticky.get());
        if (number >= known.length) {
            return Exceptions.of(Reasons.missingPartition(topic, number, known.length));
        }
        ErrorDetails refusal = refusal(current.shape, partition, timestampMs, key, headers);
        if (refusal != null) {
            return Exceptions.of(refusal);
        }
        Choice unnamed = key == null && known.length > 1 ? Choice.STICKY : Choice.GIVEN;
        Choice choice = partition == null ? unnamed : Choice.NAMED;
        int needed = sizeUpperBound(key, value, headers);
        int batchBytes = batchLimit(known[number], current.shape.maxBatchBytes(), needed, key, value, headers);
        int reserved = 0;
        while (true) {
            PartitionBuffer buffer = known[number];
            var result = buffer.append(timestampMs, key, value, headers, waiter, needed, batchBytes, reserved, choice);
            switch (result) {
                case DONE, DONE_LOOK -> {
                    if (hurry) {
                        buffer.hurry();
                    }
                    if (hurry || result == PartitionBuffer.Append.DONE_LOOK) {
                        sender.look(buffer);
                    }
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
                        if (!choice.isFixed() && buffer.isShareFull()) {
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
                    String label = ", " + RecordLabel.key(key) + ",";
                    return Exceptions.of(Reasons.tooLarge(topic, "a record", label, needed, batchBytes));
                }
                case CLOSED -> {
                    return addAgain(partition, timestampMs, key, value, headers, waiter, hurry);
                }
            }
        }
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

    private int batchLimit(
            PartitionBuffer buffer,
            int topicBytes,
            int recordBytes,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers) {
        if (recordBytes > topicBytes && recordBytes <= Connections.MAX_BATCH_BYTES) {
            return buffer.limitFor(topicBytes, recordBytes, key, value, headers);
        }
        int fullBytes = buffer.hasBacklog() ? batchSize.backlogBytes(buffer.roundTripNanos) : batchSize.bytes();
        return Math.min(Math.max(fullBytes, recordBytes), topicBytes);
    }

    /** Returns why the topic's configs do not allow a record, or null if they do. */
    private @Nullable ErrorDetails refusal(
            TopicShape shape,
            @Nullable Integer partition,
            long timestampMs,
            byte @Nullable [] key,
            List<Header> headers) {
        if (shape.keyConditions()
                && (key == null || (partition != null && partition != shape.partitionOf(null, key, 0)))) {
            return Reasons.misplacedKey(topic, key != null); // The node would refuse the whole batch.
        }
        if (key == null && shape.compacted()) {
            return Reasons.withoutKey(topic);
        }
        return DeliveryTime.refusal(topic, shape.allowsDelays(), shape.retentionMs(), headers, timestampMs); // Q14
    }

    /** Chooses another sticky partition, unless another thread has just done so, and returns it. */
    private int moveSticky(int from, int count) {
        int next = ThreadLocalRandom.current().nextInt(count - 1);
        sticky.compareAndSet(from, next >= from ? next + 1 : next);
        return Math.min(sticky.get(), count - 1);
    }

    /**
     * Takes the core's shape. The records of a deleted topic of this name, and then the kept ones, go to their partitions
     * first, so that no later record overtakes them.
     *
     * @param unsent the deleted topic's batches that the core has given up
     */
    synchronized void publish(
            TopicShape shape, List<RecordBatch> unsent, BufferFactory factory, Callbacks callbacks, Counts counts) {
        if (closed) {
            return;
        }
        Layout before = layout;
        List<RecordBatch> moving = new ArrayList<>(unsent);
        if (before != null && !before.shape.id().equals(shape.id())) {
            counts.reroutes.incrementAndGet();
            for (PartitionBuffer buffer : before.buffers) {
                buffer.close();
                buffer.forgotten = true;
                buffer.sealAll(moving);
            }
            before = null;
        }
        Layout now = new Layout(shape, grow(before == null ? new PartitionBuffer[0] : before.buffers, shape, factory));
        if (before == null) {
            sticky.set(ThreadLocalRandom.current().nextInt(shape.partitionCount()));
        }
        moving.sort(Comparator.comparingLong(batch -> batch.openedNanos));
        for (RecordBatch batch : moving) {
            batch.unpack().forEach(record -> route(now, record, callbacks, counts));
            batch.origin.discard(batch);
        }
        long graceStart = System.nanoTime() - Cluster.UNKNOWN_TOPIC_GRACE.toNanos();
        // A partition that was just added takes a moment to be known everywhere.
        List<Waiting> due = kept.stream()
                .filter(waiting -> waiting.record.hasPartitionIn(shape) || waiting.sinceNanos - graceStart <= 0)
                .toList();
        due.forEach(waiting -> route(now, waiting.record, callbacks, counts));
        layout = now;
        due.forEach(waiting -> waiting.routed.complete(null));
        kept.removeIf(waiting -> waiting.routed.isDone());
        requesting = !kept.isEmpty();
    }

    private static PartitionBuffer[] grow(PartitionBuffer[] before, TopicShape shape, BufferFactory factory) {
        PartitionBuffer[] now = new PartitionBuffer[shape.partitionCount()];
        for (int i = 0; i < now.length; i++) {
            now[i] = i < before.length ? before[i] : factory.create(i);
            now[i].shareMemoryWith(now.length);
        }
        return now;
    }

    private void route(Layout now, KeptRecord r, Callbacks callbacks, Counts counts) {
        budget.release(r.reservedBytes);
        VarveException error = r.waiter instanceof ConditionalBatch records
                ? append(now, records)
                : append(now, r.partition, r.timestampMs, r.key, r.value, r.headers, r.waiter, r.hurry, true);
        if (error != null) {
            counts.recordsFailed.increment();
            callbacks.refuse(r.waiter, error);
        }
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
        for (Waiting waiting : expired) {
            counts.recordsFailed.increment();
            callbacks.refuse(waiting.record.waiter, error);
            waiting.routed.complete(null);
        }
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
        return CompletableFuture.allOf(kept.stream().map(Waiting::routed).toArray(CompletableFuture<?>[]::new));
    }

    private static int sizeUpperBound(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        return BatchBuilder.sizeUpperBound(
                key == null ? 0 : key.length, value == null ? 0 : value.length, headers, ClientHeaders.ACCESS);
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

    /** A shape, and a buffer for each of its partitions. A send reads both at once. */
    private record Layout(TopicShape shape, PartitionBuffer[] buffers) {}

    /** A kept record, with the future for which a flush waits. */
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
            boolean hurry) {
        static KeptRecord of(ConditionalBatch records, long reservedBytes) {
            return new KeptRecord(null, 0, null, null, List.of(), records, reservedBytes, true);
        }

        boolean hasPartitionIn(TopicShape shape) {
            return waiter instanceof ConditionalBatch records
                    ? records.partitions(shape).tailSet(shape.partitionCount()).isEmpty()
                    : partition == null || partition < shape.partitionCount();
        }
    }
}
