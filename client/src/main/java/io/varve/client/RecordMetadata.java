// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * The partition, offset and timestamp of a record that was sent. <i>Immutable.</i>
 *
 * @param offset the record's offset, or {@link #NO_OFFSET}
 * @param timestampMs the record's timestamp in milliseconds since the Unix epoch. It is the producer's timestamp, or
 *     the leader's if the topic's timestamp type is {@code LogAppendTime}
 */
public record RecordMetadata(String topic, int partition, long offset, long timestampMs) {
    /**
     * The value of {@link #offset()} if the offset is unknown: the record was sent with {@link Acks#NONE}, or the
     * leader recognized a retry as a duplicate but no longer knows the offset of the original.
     */
    public static final long NO_OFFSET = -1;

    /** Returns true if the offset is known. */
    public boolean hasOffset() {
        return offset != NO_OFFSET;
    }

    /** Returns the topic and partition that the record was sent to. */
    public TopicPartition topicPartition() {
        return new TopicPartition(topic, partition);
    }
}
