// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reports each permitted loss once, and each deletion or return of a partition. A recovery of the quorum can cause all three (P50). */
final class LossTracker {
    /** The committed offsets that are affected, which are all of them unless it is a truncation. */
    record Change(PartitionTruth partition, long fromOffset, long endOffset, boolean isTruncation) {}

    private final Map<PartitionTruth, Integer> reported = new HashMap<>();
    private final Set<PartitionTruth> deleted = new HashSet<>();

    /** Returns what has happened since the last call. */
    List<Change> poll(Collection<PartitionTruth> partitions) {
        List<Change> changes = new ArrayList<>();
        for (PartitionTruth partition : partitions) {
            if (partition.deleted ? deleted.add(partition) : deleted.remove(partition)) {
                changes.add(new Change(partition, 0, partition.committed.endOffset(), false));
            }
            List<Loss> losses = partition.losses();
            for (Loss loss : losses.subList(reported.getOrDefault(partition, 0), losses.size())) {
                changes.add(new Change(partition, loss.fromOffset(), loss.endOffset(), true));
            }
            reported.put(partition, losses.size());
        }
        return changes;
    }
}
