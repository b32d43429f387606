// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The voters as of an index of the metadata log. <i>Immutable.</i>
 *
 * @param index negative only for {@link #NONE}
 * @param voters sorted by node id
 */
public record VoterSet(long index, List<Voter> voters) {

    /** The value before any set of voters is committed. */
    public static final VoterSet NONE = new VoterSet(-1, List.of());

    public VoterSet {
        voters = voters.stream()
                .sorted(Comparator.comparingInt(Voter::nodeId).thenComparing(Voter::name))
                .toList();
    }

    /**
     * A node with a specific disk. The same node with another disk is a different voter.
     *
     * @param name a name that is never reused
     * @param raft the host and port of its Raft server
     * @param peer the host and port of its peer listener; empty for an initial voter, whose address every node knows
     */
    public record Voter(String name, int nodeId, String raft, String peer) {}

    public boolean contains(String name) {
        return voters.stream().anyMatch(voter -> voter.name().equals(name));
    }

    /** Returns the voter on a node, or empty if the node is not a voter. */
    public Optional<Voter> on(int nodeId) {
        return voters.stream().filter(voter -> voter.nodeId() == nodeId).findFirst();
    }

    public boolean isKnown() {
        return index >= 0;
    }

    public static int majority(int voters) {
        return voters / 2 + 1;
    }
}
