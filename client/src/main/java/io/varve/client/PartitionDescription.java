// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * A partition as seen by its leader. <i>Immutable.</i>
 *
 * @param leader the node id of the leader, or 0 if there is none
 * @param leaderEpoch the leader epoch, which starts at 1; 0 if there is none
 * @param partitionEpoch the version of the partition's metadata
 * @param sizeBytes the size of the leader's log
 * @param status {@code ok}, or the reason why the partition is not healthy
 */
public record PartitionDescription(
        int partition,
        int leader,
        int leaderEpoch,
        int partitionEpoch,
        ReplicaSets replicaSets,
        Offsets offsets,
        long sizeBytes,
        String status) {

    /**
     * The node ids of a partition's replicas.
     *
     * @param replicas all replicas, with the preferred leader first
     * @param isr the in-sync replicas
     * @param elr the eligible leader replicas, which are outside the ISR but can be elected without data loss
     */
    public record ReplicaSets(List<Integer> replicas, List<Integer> isr, List<Integer> elr) {
        public ReplicaSets {
            replicas = List.copyOf(replicas);
            isr = List.copyOf(isr);
            elr = List.copyOf(elr);
        }
    }

    /**
     * The offsets of the leader's log. End offsets and the high watermark are exclusive.
     *
     * @param logStartOffset the first offset that still exists
     * @param highWatermark the offset after the last committed record
     * @param logEndOffset the offset after the last appended record
     * @param flushedEndOffset the offset after the last record that the leader has flushed to disk
     */
    public record Offsets(long logStartOffset, long highWatermark, long logEndOffset, long flushedEndOffset) {}
}
