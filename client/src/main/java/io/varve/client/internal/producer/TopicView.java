// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A topic as one metadata response describes it. <i>Immutable.</i>
 *
 * @param shape null if the topic was not found
 * @param error why it was not found
 * @param partitions the leaders, indexed by partition
 */
public record TopicView(
        String name, @Nullable TopicShape shape, @Nullable ErrorDetails error, List<Leader> partitions) {
    public TopicView {
        partitions = List.copyOf(partitions);
    }

    /** Describes a topic that accepts every record up to a size. */
    public TopicView(
            String name, @Nullable UUID id, @Nullable ErrorDetails error, List<Leader> partitions, int maxBatchBytes) {
        this(
                name,
                id == null ? null : new TopicShape(id, partitions.size(), maxBatchBytes, false, true, 0, false),
                error,
                partitions);
    }

    /** Returns null if the topic was not found. */
    public @Nullable UUID id() {
        return shape == null ? null : shape.id();
    }

    /**
     * A partition's leader.
     *
     * @param node 0 for none
     * @param epoch 0 for none
     */
    public record Leader(int node, int epoch) {}
}
