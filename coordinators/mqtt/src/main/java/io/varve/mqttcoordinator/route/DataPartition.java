// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.route;

import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.LogPosition;
import java.util.UUID;

/** A partition of a routed topic. <i>Immutable.</i> */
public record DataPartition(UUID topicId, int partition) implements Comparable<DataPartition> {
    public static DataPartition of(LogPosition position) {
        return new DataPartition(Uuids.fromBytes(position.getTopicId()), position.getPartition());
    }

    public LogPosition at(long offset) {
        return LogPosition.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setOffset(offset)
                .build();
    }

    @Override
    public int compareTo(DataPartition other) {
        int topics = topicId.compareTo(other.topicId);
        return topics != 0 ? topics : Integer.compare(partition, other.partition);
    }
}
