// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.metadata.VoterSet;
import io.varve.proto.internal.v1.Voter;
import io.varve.proto.internal.v1.VoterList;

/** Encodes and decodes voter sets for messages between nodes. Stateless. */
final class VoterMessages {

    private VoterMessages() {}

    static VoterList list(VoterSet set) {
        VoterList.Builder list = VoterList.newBuilder().setIndex(set.index());
        set.voters().forEach(voter -> list.addVoters(voter(voter)));
        return list.build();
    }

    static VoterSet set(VoterList list) {
        return new VoterSet(
                list.getIndex(),
                list.getVotersList().stream().map(VoterMessages::voter).toList());
    }

    static Voter voter(VoterSet.Voter voter) {
        return Voter.newBuilder()
                .setName(voter.name())
                .setNodeId(voter.nodeId())
                .setRaftAddress(voter.raft())
                .setPeerAddress(voter.peer())
                .build();
    }

    static VoterSet.Voter voter(Voter voter) {
        return new VoterSet.Voter(voter.getName(), voter.getNodeId(), voter.getRaftAddress(), voter.getPeerAddress());
    }
}
