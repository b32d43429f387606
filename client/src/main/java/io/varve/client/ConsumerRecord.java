// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record that a consumer has read. It is immutable if its key and value are.
 *
 * @param <K> the type of the key
 * @param <V> the type of the value
 * @param timestampMs the record's timestamp in milliseconds since the Unix epoch
 * @param leaderEpoch the epoch of the leader that appended the record
 * @param key the key, or null if the record has none
 * @param value the value, or null if the record has none
 */
public record ConsumerRecord<K, V>(
        String topic,
        int partition,
        long offset,
        long timestampMs,
        int leaderEpoch,
        @Nullable K key,
        @Nullable V value,
        List<Header> headers) {

    /** Returns the value of the last header with this name as UTF-8 text, or nothing if there is none or its value is null. */
    public Optional<String> header(String name) {
        return headers.reversed().stream()
                .filter(header -> header.key().equals(name))
                .findFirst()
                .map(Header::value)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8));
    }

    /** Returns the topic and partition that the record was read from. */
    public TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }
}
