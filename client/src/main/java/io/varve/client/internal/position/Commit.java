// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.position;

import io.varve.client.TopicPartition;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** Positions on their way to the group. Until they are {@link #stored}, later commits include their partitions again. <i>Thread-safe.</i> */
public final class Commit {
    private final Map<PartitionPosition, Position> owners;
    private final Map<TopicPartition, Position> positions;

    /** @param unassigned the positions of partitions that the reader does not have */
    Commit(Map<PartitionPosition, Position> owners, Map<TopicPartition, Position> unassigned) {
        this.owners = owners;
        this.positions = new LinkedHashMap<>(unassigned);
        owners.forEach((owner, position) -> {
            owner.sent(position);
            positions.put(owner.partition(), position);
        });
    }

    /** Returns a commit of the finished records that the group may not have yet. The partitions may have been revoked. */
    public static Commit ofProgress(Collection<PartitionPosition> partitions) {
        Map<PartitionPosition, Position> moved = new LinkedHashMap<>();
        for (PartitionPosition partition : partitions) {
            Position position = partition.committable();
            if (position != null && !partition.isStored(position)) {
                moved.put(partition, position);
            }
        }
        return new Commit(moved, Map.of());
    }

    public Map<TopicPartition, Position> positions() {
        return Collections.unmodifiableMap(positions);
    }

    public boolean isEmpty() {
        return positions.isEmpty();
    }

    /** Notes that the group has these positions. In a transaction, that is when it has committed. */
    public void stored() {
        owners.forEach(PartitionPosition::stored);
    }
}
