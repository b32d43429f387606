// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

/** A partition under the name that both clusters use. It is ordered by topic and number. <i>Immutable.</i> */
public record NamedPartition(String topic, int partition) implements Comparable<NamedPartition> {
    @Override
    public int compareTo(NamedPartition other) {
        int byTopic = topic.compareTo(other.topic);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return topic + ":" + partition;
    }
}
