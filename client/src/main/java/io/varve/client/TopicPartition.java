// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.record.Murmur2;

/**
 * A topic name and a partition number. <i>Immutable.</i>
 *
 * @param topic the topic name, which must not be empty
 * @param partition the partition number, starting at 0
 */
public record TopicPartition(String topic, int partition) {
    public TopicPartition {
        if (topic.isEmpty()) {
            throw new IllegalArgumentException("topic name is empty");
        }
        if (partition < 0) {
            throw new IllegalArgumentException(
                    "partition " + partition + " of topic " + topic + ": partitions are numbered from 0");
        }
    }

    /**
     * Returns the given partition of a topic.
     *
     * @throws IllegalArgumentException if the name is empty or the number is negative
     */
    public static TopicPartition of(String topic, int partition) {
        return new TopicPartition(topic, partition);
    }

    /**
     * Returns the partition to which producers send a key. It is the same as with Kafka's Java client.
     *
     * @param key the serialized key
     * @param partitionCount the topic's number of partitions, such as the size of {@link Producer#partitionsFor}
     */
    public static TopicPartition ofKey(String topic, byte[] key, int partitionCount) {
        return new TopicPartition(topic, Murmur2.partitionOf(key, partitionCount));
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
