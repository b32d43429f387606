// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import org.junit.jupiter.api.AfterEach;

/** A test with one {@link ReplicaHouse}, which is closed when the test ends. */
abstract class PartitionFixture {
    ReplicaHouse house;

    /** Starts the house, and returns partition 0, which it leads in epoch 1. */
    Partition leadWithTailCache(long tailCacheBytes) {
        house = new ReplicaHouse(tailCacheBytes);
        return house.lead(0, 1);
    }

    @AfterEach
    void close() {
        if (house != null) {
            house.close();
        }
    }
}
