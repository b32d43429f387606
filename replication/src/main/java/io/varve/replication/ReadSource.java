// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import org.jspecify.annotations.Nullable;

/** The partition as its readers see it. Confined to the partition loop, except for {@link #log()}, {@link #tiers()}, {@link #runtime()} and {@link #loop()}. */
interface ReadSource {
    String name();

    PartitionLoop loop();

    PartitionRuntime runtime();

    PartitionLog log();

    Tiers tiers();

    LogTail tail();

    boolean isLeader();

    /** Whether this replica leads, and the node is an in-sync follower that is connected and has reached the offset (P56). */
    boolean canFollowerServe(int node, long offset);

    /** Notes that a consumer was redirected to this follower. */
    void redirectedTo(int node);

    /** Returns why this replica cannot serve the reader now, or null. */
    OffsetAnswer.@Nullable Refused whyNotReadable(int leaderEpochOfReader, boolean allowsFollower);

    /** Why the high watermark may not be the end of the committed records; null while the replica leads and cannot have been deposed. */
    OffsetAnswer.@Nullable Refused whyEndUnknown();

    int leaderEpoch();

    /** Returns the offset below which readers may read (P18). */
    long highWatermark();

    /** Returns the offset below which committed readers may read (T15). */
    long lastStableOffset();

    AbortedIndex aborted();

    void remove(PartitionReader reader);

    /** Stops the replica because a reader's event has thrown. */
    void failed(Throwable cause);
}
