// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.internal.DeliveryTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record to send. It is immutable if its key and value are. The constructor throws {@link IllegalArgumentException}
 * if the topic name is empty, or the partition or timestamp is negative.
 *
 * @param <K> the type of the key
 * @param <V> the type of the value
 * @param topic the topic name
 * @param partition the target partition, or null to let the producer choose: by the murmur2 hash of the key, as Kafka
 *     does, or any partition if there is no key
 * @param timestampMs the timestamp in milliseconds since the Unix epoch, or null for the time of the send
 * @param key the key, which may be null; records with the same key go to the same partition and keep their order
 * @param value the value, which may be null
 */
public record ProducerRecord<K, V>(
        String topic,
        @Nullable Integer partition,
        @Nullable Long timestampMs,
        @Nullable K key,
        @Nullable V value,
        List<Header> headers) {

    public ProducerRecord {
        if (topic.isEmpty()) {
            throw new IllegalArgumentException("topic name is empty");
        }
        if (partition != null && partition < 0) {
            throw new IllegalArgumentException(
                    "partition " + partition + " of topic " + topic + ": partitions are numbered from 0");
        }
        if (timestampMs != null && timestampMs < 0) {
            throw new IllegalArgumentException("timestamp " + timestampMs + " of a record for topic " + topic
                    + " is negative; use milliseconds since the Unix epoch");
        }
        headers = List.copyOf(headers);
    }

    /** Creates a record with a key. */
    public static <K, V> ProducerRecord<K, V> of(String topic, @Nullable K key, @Nullable V value) {
        return new ProducerRecord<>(topic, null, null, key, value, List.of());
    }

    /** Creates a record without a key. */
    public static <K, V> ProducerRecord<K, V> of(String topic, @Nullable V value) {
        return new ProducerRecord<>(topic, null, null, null, value, List.of());
    }

    /** Returns a copy that is sent to the given partition. */
    public ProducerRecord<K, V> partition(int number) {
        return new ProducerRecord<>(topic, number, timestampMs, key, value, headers);
    }

    /** Returns a copy with the given timestamp, in milliseconds since the Unix epoch. */
    public ProducerRecord<K, V> timestamp(long millis) {
        return new ProducerRecord<>(topic, partition, millis, key, value, headers);
    }

    /**
     * Returns a copy that queues do not deliver before the given time, by the clock of the partition's leader. Consumers
     * and consumer groups see the record at once. The time is stored in the header {@code varve.deliver.at}, in place of
     * any earlier one.
     *
     * <p>If the time is in the future and after the record's timestamp, and the topic does not have
     * {@code delayed.delivery=true}, or its retention is shorter than the delay, the send fails with
     * {@link io.varve.client.errors.InvalidRecordException}.
     *
     * @throws IllegalArgumentException if the time is before the Unix epoch
     */
    public ProducerRecord<K, V> deliverAt(Instant time) {
        List<Header> more = DeliveryTime.without(headers);
        more.add(DeliveryTime.header(time));
        return new ProducerRecord<>(topic, partition, timestampMs, key, value, more);
    }

    /** Returns an append of this record that succeeds only if it gets the given offset. See {@link Producer#sendIf}. */
    public ConditionalAppend<K, V> expectOffset(long offset) {
        return new ConditionalAppend<>(offset, List.of(this));
    }

    /**
     * Returns an append of this record that succeeds only if its key has no record at or after the position. The topic
     * needs {@code key.conditions=true}. See {@link Producer#sendIf}.
     */
    public ConditionalAppend<K, V> ifUnchangedSince(ReadPosition position) {
        return new ConditionalAppend<>(position.offset(), List.of(this), position);
    }

    /** Returns a copy with an additional header. */
    public ProducerRecord<K, V> header(Header header) {
        List<Header> more = new ArrayList<>(headers);
        more.add(header);
        return new ProducerRecord<>(topic, partition, timestampMs, key, value, more);
    }

    /** Returns a copy with an additional header whose value is the UTF-8 encoding of a string. */
    public ProducerRecord<K, V> header(String name, String value) {
        return header(Header.of(name, value));
    }
}
