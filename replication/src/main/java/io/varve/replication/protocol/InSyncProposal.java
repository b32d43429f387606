// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.protocol;

import io.varve.storage.LogId;
import java.util.List;

/**
 * A leader's request to the controller to change the ISR (P20), like Kafka's AlterPartition. The leader repeats it unchanged until it gets
 * a response or the partition epoch increases (P22).
 *
 * @param leaderBrokerEpoch the node epoch of the leader
 * @param newIsr the proposed members, each with the node epoch that the leader knows for it
 */
public record InSyncProposal(
        LogId partition, long leaderBrokerEpoch, int leaderEpoch, int partitionEpoch, List<Member> newIsr) {
    public InSyncProposal {
        newIsr = List.copyOf(newIsr);
    }

    /** A node and the node epoch of its registration. */
    public record Member(int nodeId, long brokerEpoch) {}
}
