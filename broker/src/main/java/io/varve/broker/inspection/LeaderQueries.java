// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import io.varve.metadata.image.PartitionImage;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Queries the leader of a partition, on whichever node it is. <i>Thread-safe</i>, and never blocking. */
@FunctionalInterface
public interface LeaderQueries {

    /** Describes a partition that has a leader. Never fails: if the leader does not answer, the response has an error instead of a view. */
    CompletableFuture<InspectPartitionResponse> partition(UUID topicId, PartitionImage partition);
}
