// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.checkpoint;

import io.varve.queue.state.QueueProgress;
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
     * @param expectedProgress the same for the progress of a queue
     */
    public record Change(
            NamedPartition partition,
            UUID topicId,
            long expected,
            long offset,
            String metadata,
            QueueProgress expectedProgress,
            QueueProgress progress) {
        public Change(NamedPartition partition, UUID topicId, long expected, long offset, String metadata) {
            this(partition, topicId, expected, offset, metadata, QueueProgress.NONE, QueueProgress.NONE);
        }
    }
}
