// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import org.jspecify.annotations.Nullable;

/** The partition as its readers see it. Confined to the partition loop, but for {@link #log()}, {@link #runtime()} and {@link #loop()}. */
interface ReadSource {
    String name();

    PartitionLoop loop();

    PartitionRuntime runtime();

    PartitionLog log();

    LogTail tail();

    boolean isLeader();

    /** Whether this replica leads, and the node is an in-sync follower that is connected and has reached the offset (P56). */
    boolean canFollowerServe(int node, long offset);

    /** A consumer was sent to this follower. */
    void redirectedTo(int node);

    /** Why the reader cannot read here now; null if it can. */
    OffsetAnswer.@Nullable Refused whyNotReadable(int leaderEpochOfReader, boolean allowsFollower);

    /** Why the high watermark may not be the end of the committed records; null while the replica leads and cannot have been deposed. */
    OffsetAnswer.@Nullable Refused whyEndUnknown();

    int leaderEpoch();

    /** Up to where readers may read (P18). */
    long highWatermark();

    /** Up to where committed readers may read (T15). */
    long lastStableOffset();

    AbortedIndex aborted();

    /** What a reader is told that met damage, which is never sent (P34): to look for another leader, if there is to be one. */
    RejectReason damagedReason();

    void remove(PartitionReader reader);

    /** A reader's event threw: the replica stops. */
    void failed(Throwable cause);
}
