// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.netty.buffer.ByteBuf;
import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.RecordMetadata;
import io.varve.client.Serde;
import io.varve.client.VarveException;
import io.varve.client.internal.Connections;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.consume.RecordDecoder;
import io.varve.client.internal.producer.Batch;
import io.varve.client.internal.send.TopicBuffers.KeptRecord;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.KeyCondition;
import io.varve.record.LogRecord;
import io.varve.record.Murmur2;
import io.varve.record.RecordLabel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The records of one batch, with their futures and callbacks. Records are written directly into the array that the connection reads. <i>Guarded
 * by its partition's buffer until it is sealed; then confined to the sender thread, and finally to the callback thread.</i>
 */
final class RecordBatch {
    /** The error metadata key for the zero-based index of the record that caused the failure. */
    private static final String RECORD = "recordIndex";

    private static final Set<String> ABOUT_RECORDS = Set.of("MESSAGE_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP");

    final String topic;
    final int partition;
    final long openedNanos;

    /** Completes when the outcome is known, even if the callback thread is blocked. */
    final CompletableFuture<Void> settled = new CompletableFuture<>();

    /** Completes when all waiters have been notified. */
    final CompletableFuture<Void> done = new CompletableFuture<>();

    /** The buffer memory to release when {@link #leave} returns true. */
    long reservedBytes;

    /** Set if the batch is one conditional append. */
    @Nullable
    ConditionalBatch conditional;

    /** One reference for the connections, and one for the waiters, which also occupy memory until they are notified. */
    private final AtomicInteger holders = new AtomicInteger(2);

    final PartitionBuffer origin;
    private final BatchBuilder builder;
    private final int limitBytes;

    /** For each record a future or a callback. */
    private Object[] waiters;

    private final TimestampRuns timestamps = new TimestampRuns();
    private @Nullable ByteBuf bytes;

    /** The records whose partition the application has named, or null if there are none. */
    private @Nullable BitSet named;

    RecordBatch(
            PartitionBuffer origin,
            BatchBuilder builder,
            int limitBytes,
            long reservedBytes,
            int expectedRecords,
            long openedNanos) {
        this.waiters = new Object[expectedRecords];
        this.origin = origin;
        this.topic = origin.topic;
        this.partition = origin.partition;
        this.builder = builder;
        this.limitBytes = limitBytes;
        this.reservedBytes = reservedBytes;
        this.openedNanos = openedNanos;
    }

    /** Returns the additional bytes to reserve before appending such a record. The reservation doubles, as the builder's array does. */
    long growthFor(int recordBytes) {
        long neededBytes = (long) sizeBytes() + recordBytes;
        return neededBytes <= reservedBytes
                ? 0
                : Math.min(limitBytes, Math.max(neededBytes, 2 * reservedBytes)) - reservedBytes;
    }

    boolean tryAppend(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<Header> headers,
            Object waiter,
            boolean isNamed) {
        if (!builder.tryAppend(timestampMs, key, value, headers, ClientHeaders.ACCESS)) {
            return false;
        }
        int index = builder.count() - 1;
        if (index == waiters.length) {
            waiters = Arrays.copyOf(waiters, index * 2);
        }
        waiters[index] = waiter;
        timestamps.add(timestampMs);
        if (isNamed) {
            named = named == null ? new BitSet(waiters.length) : named;
            named.set(index);
        }
        return true;
    }

    /** Returns copies of the records as they were sent, for another topic of this name. The batch cannot be sent afterwards. */
    List<KeptRecord> unpack() {
        if (conditional != null) {
            return List.of(KeptRecord.of(conditional, 0));
        }
        List<KeptRecord> all = new ArrayList<>();
        BatchReader records = BatchReader.of(bytes == null ? builder.build() : bytes.nioBuffer(), Integer.MAX_VALUE);
        for (int i = 0; i < count(); i++) {
            var r = decode(records.next());
            Integer given = named != null && named.get(i) ? partition : null;
            all.add(new KeptRecord(given, r.timestampMs(), r.key(), r.value(), r.headers(), waiters[i], 0, true));
        }
        return all;
    }

    private ConsumerRecord<byte[], byte[]> decode(LogRecord record) {
        return RecordDecoder.decode(topic, partition, record, 0, Serde.bytes(), Serde.bytes());
    }

    /** Returns the core's view of this sealed batch. */
    Batch toBatch(long deliveryTimeoutNanos) {
        ConditionalBatch records = conditional;
        long expected = records == null ? Batch.UNCONDITIONAL : records.expectedEndOffset;
        Batch batch = new Batch(this, count(), sizeBytes(), openedNanos + deliveryTimeoutNanos, expected);
        return records != null && expected == KeyCondition.AS_END_OFFSET
                ? batch.withKey(
                        Murmur2.hash(Objects.requireNonNull(records.items.get(0).key())))
                : batch;
    }

    int count() {
        return builder.count();
    }

    int sizeBytes() {
        return builder.estimatedSizeBytes();
    }

    /** Returns the encoded batch, with the sequence that the core has assigned. This object keeps the reference. */
    ByteBuf bytes(Batch batch, boolean transactional, ArrayPool arrays) {
        if (!batch.parts().isEmpty()) {
            return ConditionalBatch.encode(batch, origin.codec);
        }
        ByteBuf built = bytes;
        if (built == null) {
            ByteBuffer b = builder.build(batch.producerId(), batch.producerEpoch(), batch.sequence());
            if (transactional) {
                BatchHeader.setProducer(b, 0, batch.producerId(), batch.producerEpoch(), batch.sequence(), true);
            }
            built = arrays.wrap(b.array(), b.limit());
            bytes = built;
            return built;
        }
        ByteBuffer b = built.nioBuffer();
        if (BatchHeader.producerId(b, 0) != batch.producerId()
                || BatchHeader.producerEpoch(b, 0) != batch.producerEpoch()
                || BatchHeader.baseSequence(b, 0) != batch.sequence()) {
            if (batch.isShared()) {
                throw new IllegalStateException("partition " + topic + "-" + partition + ": a batch gets sequence "
                        + batch.sequence() + " of epoch " + batch.producerEpoch()
                        + " while a connection may still read it with a different sequence");
            }
            BatchHeader.setProducer(b, 0, batch.producerId(), batch.producerEpoch(), batch.sequence());
        }
        return built;
    }

    /** Drops one of the two references, and returns whether it was the last. */
    boolean leave() {
        return holders.decrementAndGet() == 0;
    }

    void releaseBytes() {
        ByteBuf built = bytes;
        if (built != null) {
            built.release();
        }
    }

    /** Returns whether reporting the outcome can run code of the application. */
    boolean hasCallbacks() {
        if (conditional != null) {
            return !conditional.isBlocking;
        }
        for (int i = 0; i < builder.count(); i++) {
            if (!(waiters[i] instanceof Waiters.Blocking)) {
                return true;
            }
        }
        return false;
    }

    void complete(long baseOffset, long logAppendTimeMs) {
        origin.answered(); // This comes first, because a callback may send at once.
        for (int run = 0; run < timestamps.runs(); run++) {
            long timestampMs = logAppendTimeMs >= 0 ? logAppendTimeMs : timestamps.timestampMs(run);
            int end = timestamps.start(run + 1);
            for (int i = timestamps.start(run); i < end; i++) {
                long offset = baseOffset < 0 ? RecordMetadata.NO_OFFSET : baseOffset + i;
                Waiters.stored(waiters[i], topic, partition, offset, timestampMs);
            }
        }
        done.complete(null);
    }

    /**
     * Fails all records. If one record is at fault, the others get its failure as their cause. Their errors are not retriable, because the node
     * names only the first invalid record, and they may be invalid too.
     */
    void fail(VarveException error) {
        origin.answered();
        String bad = error.metadata().get(RECORD);
        VarveException others = bad == null || builder.count() == 1 ? error : causedByOtherRecord(error);
        for (int i = 0; i < builder.count(); i++) {
            Waiters.failed(waiters[i], Integer.toString(i).equals(bad) ? error : others);
        }
        done.complete(null);
    }

    private static VarveException causedByOtherRecord(VarveException error) {
        return Exceptions.of(new ErrorDetails(
                error.code(),
                error.reason(),
                "the record was not stored, because another record in its batch was rejected: " + error.getMessage(),
                "send this record again without the rejected one, unless it has the same problem",
                false,
                error.outcome(),
                error.metadata(),
                error));
    }

    /** Adds the record that is at fault to the error, if there is one. It must be called before the bytes are released. */
    ErrorDetails blame(ErrorDetails error) {
        int bad = builder.count() == 1 && ABOUT_RECORDS.contains(error.reason()) ? 0 : refused(error.metadata());
        if (bad < 0) {
            return error;
        }
        Map<String, String> metadata = new HashMap<>(error.metadata());
        metadata.put(RECORD, Integer.toString(bad));
        return new ErrorDetails(
                error.code(),
                error.reason(),
                error.message() + "; the batch was rejected because of "
                        + RecordLabel.of(bad, builder.count(), key(bad)),
                error.hint(),
                error.retriable(),
                error.outcome(),
                metadata,
                error.cause());
    }

    private int refused(Map<String, String> metadata) {
        String timestamp = metadata.get("timestampMs");
        for (int run = 0; run < timestamps.runs(); run++) {
            if (Long.toString(timestamps.timestampMs(run)).equals(timestamp)) {
                return timestamps.start(run);
            }
        }
        return -1;
    }

    private byte @Nullable [] key(int index) {
        ByteBuf built = bytes;
        if (built == null) {
            return null;
        }
        BatchReader records = BatchReader.of(built.nioBuffer(), Connections.MAX_BATCH_BYTES);
        for (int i = 0; i < index; i++) {
            records.next();
        }
        return decode(records.next()).key();
    }
}
