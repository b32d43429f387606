// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction;

import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.internal.v1.WriteMarkersResponse;
import io.varve.transaction.machine.PartitionId;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The cluster, as the sender of markers sees it. Methods are called on the coordinator's loop and must not block. */
public interface MarkerPort {
    /** @param node 0 if the partition has no leader */
    record Leader(int node, int epoch) {}

    /** Returns the partition's leader according to the newest metadata, or null if the partition does not exist. */
    @Nullable
    Leader leader(PartitionId partition);

    /** Sends markers to a node, which may be this one. The future completes within a bounded time, on any thread. */
    CompletableFuture<WriteMarkersResponse> send(int node, WriteMarkersRequest request);
}
