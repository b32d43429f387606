// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import io.varve.metadata.image.PartitionImage;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Queries the leader of a partition, whether that is this node or another one. No method blocks. <i>Thread-safe.</i>
 */
@FunctionalInterface
public interface LeaderQueries {

    /**
     * Returns the leader's view of a partition, which must have a leader. The future completes on any thread and never
     * fails: if the leader does not respond, the response has an error instead of a view.
     */
    CompletableFuture<InspectPartitionResponse> partition(UUID topicId, PartitionImage partition);
}
