// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import java.util.UUID;

/** A partition that takes part in a transaction. <i>Immutable.</i> */
public record PartitionId(UUID topicId, int partition) implements Comparable<PartitionId> {
    @Override
    public int compareTo(PartitionId other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }
}
