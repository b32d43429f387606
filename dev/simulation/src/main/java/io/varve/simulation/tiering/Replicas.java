// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.tiering;

import io.varve.replication.Partition;
import io.varve.storage.LogId;
import org.jspecify.annotations.Nullable;

/** Gives the scenario's clients the replicas of running nodes. They bypass the network, which adds nothing to what they test. */
public interface Replicas {
    /** Returns the replica that the committed metadata names as the leader, or null. */
    @Nullable
    Partition leader(LogId id);

    /** Returns the replica on a random node, or null. */
    @Nullable
    Partition any(LogId id);

    /** Whether the replica's process is alive and still has it. */
    boolean isOpen(Partition partition);

    /** Returns the time of the monotonic clock of the leader's node, which runs. */
    long leaderNanos(LogId id);
}
