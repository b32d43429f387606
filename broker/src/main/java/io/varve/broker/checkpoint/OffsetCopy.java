// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

import java.util.List;
import java.util.SortedMap;
import java.util.UUID;

/**
 * What a checkpoint writes for one group. <i>Immutable.</i>
 *
 * @param configs the configs of a queue that differ from the source's
 */
public record OffsetCopy(String group, boolean isQueue, List<Change> changes, SortedMap<String, String> configs) {
    /**
     * @param topicId the id of the local topic
     * @param expected the local offset that the checkpoint read, or {@link GroupOffsets#NONE}. The write is refused if it has changed (X17).
     */
    public record Change(NamedPartition partition, UUID topicId, long expected, long offset, String metadata) {}
}
