// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of the metadata quorum. <i>Immutable.</i>
 *
 * @param leader the node id of the quorum's leader, or 0 if there is none
 * @param term the leader's Raft term
 * @param commitIndex the index of the last committed entry of the metadata log
 * @param snapshotIndex the index of the last entry in the newest snapshot, or 0 if there is no snapshot
 * @param members the voters and observers, ordered by node id
 * @param error present if the leader could not be reached, in which case the progress of the members is unknown
 */
public record QuorumDescription(
        int leader,
        long term,
        long commitIndex,
        long snapshotIndex,
        List<Member> members,
        Optional<VarveException> error) {
    public QuorumDescription {
        members = List.copyOf(members);
    }

    /** The role of a node in the quorum. */
    public enum Role {
        /** The voter that leads the quorum. */
        LEADER,
        /** A voter that replicates the leader's log. */
        FOLLOWER,
        /** A node that does not vote and receives the metadata through a stream. */
        OBSERVER,
        /** A value that this version of the client does not know. */
        UNKNOWN
    }

    /** Whether the leader is in contact with a member. */
    public enum State {
        /** The leader is in contact with the member. */
        REACHABLE,
        /** The leader has had no contact with the member for longer than an election takes. */
        UNREACHABLE,
        /** The leader could not be reached, so the member's state is unknown. */
        UNKNOWN
    }

    /**
     * A voter or observer of the quorum.
     *
     * @param address the host and port of the member's Raft server; empty for an observer
     * @param matchIndex the index up to which the member's log is known to match the leader's
     * @param lag the number of entries by which the member lags behind the leader
     * @param lastContact the time since the leader last had contact with the member; zero for the leader itself
     */
    public record Member(
            int nodeId,
            Role role,
            State state,
            String address,
            OptionalLong matchIndex,
            OptionalLong lag,
            Optional<Duration> lastContact) {}
}
