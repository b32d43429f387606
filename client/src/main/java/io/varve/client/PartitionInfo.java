// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * The metadata of a partition. <i>Immutable.</i>
 *
 * @param leader the node id of the leader, or 0 if there is none
 * @param leaderEpoch the leader epoch, which starts at 1; 0 if there is none
 * @param replicas the node ids of the replicas, with the preferred leader first
 * @param isr the node ids of the in-sync replicas
 */
public record PartitionInfo(
        String topic, int partition, int leader, int leaderEpoch, List<Integer> replicas, List<Integer> isr) {
    public PartitionInfo {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
    }
}
