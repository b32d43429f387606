// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.proto.Uuids;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueuePartition;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.KeyCondition;
import io.varve.record.LargeRecords;
import io.varve.record.RecordHeader;
import io.varve.record.Sizes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One record for a dead-letter topic (Q11), or its redriven copy. <i>Immutable.</i> */
public record DeadLetter(@Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
    /** The most that the lengths, deltas and attributes of a record occupy. */
    private static final int RECORD_OVERHEAD_BYTES = 36;

    private static final int HEADER_OVERHEAD_BYTES = 10;

    private static final int STREAMED_BYTES_MIN = 2 << 20;

    /** Compressing a record in one piece needs over three times its size, beside the node's other work. */
    private static final int HEAP_PER_BYTE = 7;

    public static DeadLetter of(NewRecord copy) {
        return new DeadLetter(
                Source.buffer(copy.hasKeyBytes(), copy.getKeyBytes()),
                Source.buffer(copy.hasValueBytes(), copy.getValueBytes()),
                copy.getHeadersList().stream()
                        .map(header ->
                                new RecordHeader(header.getKey(), Source.buffer(header.hasValue(), header.getValue())))
                        .toList());
    }

    /** Why a dead letter has only headers. */
    enum Omission {
        DISABLED,
        DELETED,
        UNREADABLE
    }

    /**
     * Creates the dead letters of one partition.
     *
     * @param topic the name of the partition's topic
     * @param needsKey whether the target is compacted
     */
    record Source(QueuePartition partition, String topic, boolean needsKey) {
        DeadLetter copyOf(DeadRecord dead, StoredRecord original) {
            List<RecordHeader> headers = new ArrayList<>();
            for (io.varve.proto.v1.RecordHeader header : original.getHeadersList()) {
                // The first would describe this copy, and the second would fail its redrive (T39).
                if (!header.getKey().equals(DeadLetterHeaders.OMITTED)
                        && !header.getKey().equals(KeyCondition.HEADER)) {
                    headers.add(new RecordHeader(header.getKey(), buffer(header.hasValue(), header.getValue())));
                }
            }
            headers.add(RecordHeader.of(DeadLetterHeaders.TIMESTAMP, Long.toString(original.getTimestampMs())));
            describe(dead, headers);
            ByteBuffer key = original.hasKey() ? original.getKey().asReadOnlyByteBuffer() : substituteKey(dead);
            return new DeadLetter(key, buffer(original.hasValue(), original.getValue()), headers);
        }

        DeadLetter headersOf(DeadRecord dead, Omission why) {
            List<RecordHeader> headers = new ArrayList<>();
            describe(dead, headers);
            headers.add(RecordHeader.of(DeadLetterHeaders.OMITTED, why.name().toLowerCase(Locale.ROOT)));
            // Compaction would remove a record without a value, as a tombstone.
            return new DeadLetter(substituteKey(dead), needsKey ? ByteBuffer.allocate(0) : null, headers);
        }

        /** Returns a size that {@link #headersOf} does not exceed for any omission. */
        long headersBytes(DeadRecord dead) {
            return headersOf(dead, Omission.UNREADABLE).sizeBytes();
        }

        /** The key is unique, so that compaction removes no other dead letter for it. */
        private @Nullable ByteBuffer substituteKey(DeadRecord dead) {
            if (!needsKey) {
                return null;
            }
            String key = partition.queue() + "/" + topic + "-" + partition.partition() + "@" + dead.offset();
            return ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8));
        }

        private void describe(DeadRecord dead, List<RecordHeader> headers) {
            addTwice(headers, DeadLetterHeaders.TOPIC, "topic", topic);
            addTwice(headers, DeadLetterHeaders.PARTITION, "partition", Integer.toString(partition.partition()));
            addTwice(headers, DeadLetterHeaders.OFFSET, "offset", Long.toString(dead.offset()));
            addTwice(headers, DeadLetterHeaders.GROUP, "group", partition.queue());
            addTwice(headers, DeadLetterHeaders.ATTEMPTS, "delivery.count", Integer.toString(dead.deliveryCount()));
            addTwice(headers, DeadLetterHeaders.MESSAGE, "message", dead.reason());
            headers.add(RecordHeader.of(DeadLetterHeaders.ERROR, "DeliveryFailed"));
            headers.add(RecordHeader.of(DeadLetterHeaders.TOPIC_ID, Uuids.toText(partition.topicId())));
        }

        private static void addTwice(List<RecordHeader> headers, String name, String kafkaName, String value) {
            headers.add(RecordHeader.of(name, value));
            headers.add(RecordHeader.of(DeadLetterHeaders.KAFKA_PREFIX + kafkaName, value));
        }

        private static @Nullable ByteBuffer buffer(boolean isPresent, ByteString bytes) {
            return isPresent ? bytes.asReadOnlyByteBuffer() : null;
        }
    }

    /**
     * Returns a batch of these records, which is compressed if they exceed the limit, as their producer may have.
     *
     * @throws BrokerException if the heap is too small for the copies that this needs
     */
    public static ByteBuffer batchOf(List<DeadLetter> letters, long nowMillis, long limitBytes) {
        DeadLetter first = letters.get(0);
        if (letters.size() == 1
                && first.value != null
                && first.value.remaining() > Math.max(limitBytes, STREAMED_BYTES_MIN)) {
            ByteBuffer rest =
                    batchOf(List.of(new DeadLetter(first.key, null, first.headers)), nowMillis, Long.MAX_VALUE);
            return LargeRecords.withValue(rest, first.key == null ? -1 : first.key.remaining(), first.value);
        }
        long bytes = BatchHeader.SIZE_BYTES
                + letters.stream().mapToLong(DeadLetter::sizeBytes).sum();
        long maxBytes = Runtime.getRuntime().maxMemory() / HEAP_PER_BYTE;
        if (bytes > maxBytes) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                    "a dead record has " + Sizes.of(bytes, maxBytes) + " uncompressed, and this node can copy "
                            + Sizes.of(maxBytes, bytes),
                    "give the node more memory with VARVE_MEMORY");
        }
        var builder =
                new BatchBuilder(bytes > limitBytes ? BatchCodec.ZSTD : BatchCodec.NONE, (int) bytes, (int) bytes);
        for (DeadLetter letter : letters) {
            if (!builder.tryAppend(nowMillis, letter.key, letter.value, letter.headers)) {
                throw new IllegalStateException("a dead letter exceeds its bound of " + letter.sizeBytes() + " bytes");
            }
        }
        return builder.build();
    }

    /** Returns a size that the record does not exceed in a batch. */
    long sizeBytes() {
        long bytes = RECORD_OVERHEAD_BYTES + length(key) + length(value);
        for (RecordHeader header : headers) {
            bytes += HEADER_OVERHEAD_BYTES + Utf8.encodedLength(header.key()) + length(header.value());
        }
        return bytes;
    }

    private static long length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }
}
