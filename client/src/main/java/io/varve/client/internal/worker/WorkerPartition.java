// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import io.varve.proto.v1.WorkPartition;
import org.jspecify.annotations.Nullable;

/** A partition, its leader, and the worker's attachment to it. */
final class WorkerPartition {
    final String topic;
    final int partition;
    final WorkPartition name;

    /** Null while the partition has no leader. */
    @Nullable
    Link leader;

    int leaderEpoch;
    boolean isAttached;

    /** Increases whenever the worker loses its locks in the partition. */
    int tenure;

    boolean isDeleted;
    int failures;
    long attachAtNanos;

    WorkerPartition(String topic, WorkPartition name) {
        this.topic = topic;
        this.partition = name.getPartition();
        this.name = name;
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
