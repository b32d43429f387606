// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.VoterSet.Voter;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Converts voters to and from Ratis' peers. A voter's peer address is stored in the otherwise unused client address. Stateless. */
final class VoterPeers {

    private VoterPeers() {}

    static int nodeId(String peerName) {
        return Integer.parseInt(peerName.substring(0, Math.max(0, peerName.indexOf('_'))));
    }

    static RaftPeer peer(Voter voter) {
        return RaftPeer.newBuilder()
                .setId(voter.name())
                .setAddress(voter.raft())
                .setClientAddress(voter.peer().isEmpty() ? null : voter.peer())
                .build();
    }

    static VoterSet set(long index, RaftConfigurationProto configuration) {
        return new VoterSet(
                index,
                configuration.getPeersList().stream().map(VoterPeers::voter).toList());
    }

    private static Voter voter(RaftPeerProto peer) {
        String name = peer.getId().toStringUtf8();
        return new Voter(name, nodeId(name), peer.getAddress(), peer.getClientAddress());
    }

    /** Returns whether this is the joint configuration of a change in progress. */
    static boolean isChanging(RaftConfigurationProto configuration) {
        return configuration.getOldPeersCount() > 0;
    }

    /** Returns whether the voter is in the new or the old configuration. */
    static boolean contains(RaftConfigurationProto configuration, String name) {
        var id = ByteString.copyFromUtf8(name);
        return configuration.getPeersList().stream()
                        .anyMatch(peer -> peer.getId().equals(id))
                || configuration.getOldPeersList().stream()
                        .anyMatch(peer -> peer.getId().equals(id));
    }

    /** Returns the contents of Ratis' configuration file for these voters. */
    static byte[] entry(VoterSet set) {
        var configuration = RaftConfigurationProto.newBuilder();
        for (var voter : set.voters()) {
            configuration.addPeers(peer(voter).getRaftPeerProto());
        }
        return LogEntryProto.newBuilder()
                .setIndex(set.index())
                .setConfigurationEntry(configuration)
                .build()
                .toByteArray();
    }

    static List<RaftPeer> peers(List<Voter> voters) {
        return voters.stream().map(VoterPeers::peer).toList();
    }
}
