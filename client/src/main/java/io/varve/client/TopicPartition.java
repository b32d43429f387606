// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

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

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
