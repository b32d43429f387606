// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.varve.proto.Uuids;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueuePartition;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One record for a dead-letter topic (Q11). <i>Immutable.</i> */
record DeadLetter(@Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
    /** The most that the lengths, deltas and attributes of a record occupy. */
    private static final int RECORD_OVERHEAD_BYTES = 36;

    private static final int HEADER_OVERHEAD_BYTES = 10;

    /** Why a dead letter has only headers. */
    enum Omission {
        DISABLED,
        DELETED,
        UNREADABLE,
        OVERSIZED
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
                if (!header.getKey().equals(DeadLetterHeaders.OMITTED)) { // It would describe this copy.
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
