// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ConsumerRecord;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Header;
import io.varve.client.Outcome;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.errors.SchemaRegistryUnavailableException;
import io.varve.client.internal.messages.SchemaHeaders;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.schema.SchemaSerde;
import io.varve.record.BatchCheck.Kind;
import io.varve.record.BatchReader;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Decodes fetched records, and advances the positions. <i>Confined to the consumer's thread.</i> */
public final class RecordDecoder<K, V> {
    private final Serde<K> keySerde;
    private final Serde<V> valueSerde;
    private final ConsumerCounts counts;
    private int rotation;

    RecordDecoder(Serde<K> keySerde, Serde<V> valueSerde, ConsumerCounts counts) {
        this.keySerde = keySerde;
        this.valueSerde = valueSerde;
        this.counts = counts;
    }

    /**
     * Returns up to {@code max} records. Each call begins with a different partition.
     *
     * @param spread whether the partitions that have records get equal shares; otherwise the first gets all that it can
     */
    Map<TopicPartition, List<ConsumerRecord<K, V>>> take(Collection<PartitionCursor> cursors, int max, boolean spread) {
        long sharing =
                spread ? cursors.stream().filter(RecordDecoder::isReadable).count() : 1;
        List<PartitionCursor> order = new ArrayList<>(cursors);
        Map<TopicPartition, List<ConsumerRecord<K, V>>> taken = new LinkedHashMap<>();
        int left = max;
        rotation = order.isEmpty() ? 0 : (rotation + 1) % order.size();
        for (int i = 0; i < order.size() && left > 0; i++) {
            PartitionCursor cursor = order.get((rotation + i) % order.size());
            if (!isReadable(cursor)) {
                continue;
            }
            List<ConsumerRecord<K, V>> records = new ArrayList<>();
            take(cursor, records, (int) Math.max(1, left / Math.max(1, sharing--)));
            cursor.giveCredit();
            if (!records.isEmpty()) {
                taken.put(cursor.partition, records);
                left -= records.size();
            }
            if (cursor.position.isReading() && cursor.position.failure() != null) {
                break; // Each further partition could wait for the registry as long.
            }
        }
        counts.records.add(max - left);
        return taken;
    }

    private static boolean isReadable(PartitionCursor cursor) {
        return !cursor.paused && !cursor.prefetch.isEmpty() && cursor.position.isReading();
    }

    private void take(PartitionCursor cursor, List<ConsumerRecord<K, V>> records, int max) {
        PartitionPosition position = cursor.position;
        long next = Objects.requireNonNull(position.position()).offset();
        FetchedBatches head = cursor.prefetch.head();
        FetchedBatches finished = null;
        ErrorDetails stuck = null;
        while (head != null && records.size() < max && stuck == null) {
            try {
                BatchReader batch = head.current();
                if (head.hadAbortMarker) {
                    counts.hasPassedAbortMarker = true;
                }
                if (batch == null) {
                    finished = head;
                    cursor.prefetch.removeHead();
                    head = cursor.prefetch.head();
                    continue;
                }
                LogRecord record = batch.next();
                if (record.offset() >= next) {
                    records.add(decode(cursor.partition, record, head.leaderEpoch()));
                    next = record.offset() + 1;
                }
            } catch (InvalidBatchException e) {
                stuck = damaged(cursor, Objects.requireNonNull(head), e);
            } catch (SchemaRegistryUnavailableException e) {
                Objects.requireNonNull(head).reopen();
                position.failOnce(e.details());
                break;
            } catch (NotDecoded e) {
                stuck = e.details; // Every poll throws this until a seek, so that a failing serde does not lose the
                // record.
            }
        }
        if (!records.isEmpty()) {
            position.returned(records);
        }
        if (finished != null) { // Skips markers, and aborted and compacted records.
            position.passed(finished.endOffset, finished.endEpoch);
        }
        if (stuck != null) {
            position.fail(stuck);
        }
    }

    private ConsumerRecord<K, V> decode(TopicPartition partition, LogRecord record, int leaderEpoch) throws NotDecoded {
        try {
            return decode(partition.topic(), partition.partition(), record, leaderEpoch, keySerde, valueSerde);
        } catch (SchemaRegistryUnavailableException e) {
            throw e;
        } catch (RuntimeException | Error e) { // An Error would otherwise drop the records that were decoded before it.
            throw new NotDecoded(new ErrorDetails(
                    ErrorCode.INVALID_ARGUMENT,
                    "SERIALIZATION",
                    "partition " + partition + ": the record at offset " + record.offset()
                            + " could not be deserialized: " + e,
                    "seek past the record, or read it with Serde.bytes()",
                    false,
                    Outcome.NOT_APPLIED,
                    detail(partition, record.offset()),
                    e));
        }
    }

    /** Copies a record out of its batch, and deserializes it. Any thread may call this. */
    public static <K, V> ConsumerRecord<K, V> decode(
            String topic, int partition, LogRecord record, int leaderEpoch, Serde<K> keySerde, Serde<V> valueSerde) {
        List<Header> headers = headers(record.headers());
        return new ConsumerRecord<>(
                topic,
                partition,
                record.offset(),
                record.timestampMs(),
                leaderEpoch,
                value(keySerde, topic, record.key(), headers, SchemaHeaders.KEY),
                value(valueSerde, topic, record.value(), headers, SchemaHeaders.VALUE),
                headers);
    }

    private static <T> @Nullable T value(
            Serde<T> serde, String topic, @Nullable ByteBuffer bytes, List<Header> headers, String header) {
        return bytes == null ? null : SchemaSerde.deserialize(serde, topic, copy(bytes), headers, header);
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(bytes.position(), copy);
        return copy;
    }

    private static List<Header> headers(List<RecordHeader> headers) {
        return headers.isEmpty()
                ? List.of()
                : headers.stream()
                        .map(h -> {
                            ByteBuffer value = h.value();
                            return new Header(h.key(), value == null ? null : copy(value));
                        })
                        .toList();
    }

    private static ErrorDetails damaged(PartitionCursor cursor, FetchedBatches head, InvalidBatchException e) {
        long baseOffset = head.baseOffset();
        Map<String, String> metadata = new HashMap<>(detail(cursor.partition, baseOffset));
        String hint = "seek past the batch to continue";
        // With any other damage, the header's last offset cannot be trusted.
        if (e.kind() == Kind.BAD_RECORD || e.kind() == Kind.BAD_COMPRESSION || e.kind() == Kind.TOO_LARGE) {
            metadata.put("batchEndOffset", Long.toString(head.batchEndOffset()));
            hint = "seek to offset " + head.batchEndOffset() + " to continue after the batch";
        }
        return new ErrorDetails(
                ErrorCode.DATA_LOSS,
                "CORRUPT_MESSAGE",
                "partition " + cursor.partition + ": the batch at offset " + baseOffset + " is damaged: " + e.detail(),
                hint,
                false,
                Outcome.NOT_APPLIED,
                metadata,
                e);
    }

    private static Map<String, String> detail(TopicPartition partition, long offset) {
        return Map.of(
                "topic",
                partition.topic(),
                "partition",
                Integer.toString(partition.partition()),
                "offset",
                Long.toString(offset));
    }

    private static final class NotDecoded extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient ErrorDetails details;

        NotDecoded(ErrorDetails details) {
            super(details.message(), details.cause());
            this.details = details;
        }
    }
}
