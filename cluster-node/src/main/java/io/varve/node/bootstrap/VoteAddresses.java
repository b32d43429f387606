// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.VoterSet.Voter;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.HostPort;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;

/** Determines the addresses at which other voters reach a node that becomes a voter. */
final class VoteAddresses {

    private VoteAddresses() {}

    static Voter voter(String name, NodeConfig config, AddressesStep addresses) {
        return new Voter(
                name,
                config.identity().id(),
                raft(config, addresses).toString(),
                addresses.peerAdvertised().toString());
    }

    /** Returns the node's Raft address from {@code quorum.voters}, or else its advertised peer host with the port of {@code raft.bind}. */
    private static HostPort raft(NodeConfig config, AddressesStep addresses) {
        return config.quorum()
                .voter(config.identity().id())
                .map(VoterAddress::raft)
                .orElseGet(() ->
                        addresses.peerAdvertised().withPort(addresses.raft().port()));
    }

    /** Rejects an unreachable {@code raft.bind}, which would otherwise appear as a voter that never catches up. */
    static void requireReachable(NodeConfig config, AddressesStep addresses) throws StartFailure {
        HostPort bind = addresses.raft();
        HostPort advertised = raft(config, addresses);
        if (bind.port() == 0 || (isLoopback(bind) && !isLoopback(advertised))) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    ("node %d cannot become a voter of the metadata quorum: its raft.bind is %s, which the other"
                                    + " voters cannot reach")
                            .formatted(config.identity().id(), bind),
                    "set raft.bind on that node to a reachable address and a fixed port, such as 0.0.0.0:7173, and restart it");
        }
    }

    private static boolean isLoopback(HostPort address) {
        try {
            return InetAddress.getByName(address.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
