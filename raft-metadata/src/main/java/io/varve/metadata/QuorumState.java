// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import java.util.List;

/**
 * The quorum as one voter sees it, for display. Only the leader knows the other voters' progress. <i>Immutable.</i>
 *
 * @param commitIndex the index of the last entry known to be committed
 * @param snapshotIndex the index of the last entry in this voter's newest snapshot, 0 without one
 * @param voters all voters, sorted by node id
 */
public record QuorumState(LeaderInfo leader, long commitIndex, long snapshotIndex, List<Voter> voters) {

    public static final long UNKNOWN = -1;

    public QuorumState {
        voters = List.copyOf(voters);
    }

    /**
     * @param address host and port of its Raft server
     * @param matchIndex the last index at which its log matches the leader's, or {@link #UNKNOWN}
     * @param lag how many entries it is behind the leader, or {@link #UNKNOWN}
     * @param lastContactMillis the time since its last response to the leader, 0 for the leader itself, or {@link #UNKNOWN}
     */
    public record Voter(int nodeId, String address, long matchIndex, long lag, long lastContactMillis) {}
}
