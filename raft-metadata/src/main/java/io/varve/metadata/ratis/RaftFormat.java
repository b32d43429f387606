// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The values with which a Raft directory was formatted. <i>Immutable.</i>
 *
 * @param voters the initial voters, sorted by node id
 * @param diskId a random id for each formatting, and the only value that distinguishes a reformatted disk from the original
 * @param joinedAs a random id assigned when this node joined an existing quorum; empty for an initial voter and for an observer
 */
public record RaftFormat(RaftIdentity identity, List<VoterId> voters, UUID diskId, Optional<UUID> joinedAs) {

    public RaftFormat {
        voters = List.copyOf(voters);
    }

    /** Returns whether this is the directory of a voter. */
    public boolean votes() {
        return joinedAs.isPresent() || voters.contains(self());
    }

    /** Returns the voter id of this directory, which is meaningful only if it {@link #votes}. */
    public VoterId self() {
        return new VoterId(identity.nodeId(), joinedAs.orElse(identity.directoryId()));
    }
}
