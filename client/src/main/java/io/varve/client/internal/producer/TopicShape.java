// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.record.Murmur2;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Everything about a topic that decides where a record goes, and whether it is accepted. <i>Immutable.</i>
 *
 * @param retentionMs 0 for no limit
 */
public record TopicShape(
        UUID id,
        int partitionCount,
        int maxBatchBytes,
        boolean compacted,
        boolean allowsDelays,
        long retentionMs,
        boolean keyConditions) {

    /**
     * Returns a record's partition, which exists unless the application has named it.
     *
     * @param sticky the current partition for records without a key, which may have been chosen for another shape
     */
    public int partitionOf(@Nullable Integer named, byte @Nullable [] key, int sticky) {
        if (named != null) {
            return named;
        }
        return key != null ? Murmur2.partitionOf(key, partitionCount) : Math.min(sticky, partitionCount - 1);
    }

    /** Returns whether this shape comes from a node that lags behind the known one. Only a recreated topic has fewer partitions. */
    boolean isOlderThan(TopicShape known) {
        return id.equals(known.id) && partitionCount < known.partitionCount;
    }
}
