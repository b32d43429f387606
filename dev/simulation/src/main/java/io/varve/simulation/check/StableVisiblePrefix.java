// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Whatever a consumer was given is committed at that offset, then and for ever.
 */
final class StableVisiblePrefix extends Invariant {
    private record Reader(int consumer, LogId id) {}

    private final Map<Reader, Integer> lastReadEpochs = new HashMap<>();

    StableVisiblePrefix(Evidence evidence) {
        super("I11", evidence);
    }

    @Override
    void read(int consumer, PartitionTruth partition, List<BatchSeen> batches) {
        for (BatchSeen batch : batches) {
            lastReadEpochs.put(new Reader(consumer, partition.id), batch.leaderEpoch());
            int index = partition.committed.indexOf(batch.baseOffset());
            boolean same = index >= 0 && partition.committed.at(index).equals(batch);
            if (!same && partition.lostBatches().noneMatch(batch::equals)) {
                fail(
                        partition.id,
                        "consumer " + consumer + " was given " + batch + ", committed is "
                                + (index < 0
                                        ? "only what is below " + partition.committed.endOffset()
                                        : partition.committed.describe(index)));
            }
        }
    }

    @Override
    void diverged(int consumer, PartitionTruth partition, long position, long endOffset) {
        if (!partition.wasForgiven(position - 1, lastReadEpochs.getOrDefault(new Reader(consumer, partition.id), 0))) {
            fail(
                    partition.id,
                    "consumer " + consumer + " had read up to " + position + " and is told that this log departs at "
                            + endOffset + ", although no permitted loss gave up its last record");
        }
    }
}
