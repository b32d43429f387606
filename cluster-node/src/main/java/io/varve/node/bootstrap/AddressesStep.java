// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.image.Endpoint;
import io.varve.node.config.HostPort;
import io.varve.node.config.ListenerConfig;
import io.varve.node.config.NetworkConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.QuorumConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.feature.NodeStep;
import io.varve.node.peer.PeerListener;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the bind addresses early, so that a port in use is reported before log recovery. It also chooses a free port wherever port 0 is
 * configured, because a node registers its addresses before it listens on them. The accessors return the chosen ports.
 */
final class AddressesStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(AddressesStep.class);

    private final NodeConfig config;
    private final List<ListenerConfig> listeners = new ArrayList<>();
    private HostPort raft;
    private HostPort peer;
    private HostPort peerAdvertised;

    AddressesStep(NodeConfig config) {
        this.config = config;
        this.raft = config.network().raftBind();
        this.peer = config.network().peerBind();
        this.peerAdvertised = config.network().peerAdvertised();
    }

    @Override
    public String name() {
        return "addresses";
    }

    @Override
    public void start() throws StartFailure {
        NetworkConfig network = config.network();
        if (isVoter()) {
            raft = Addresses.requireFree("raft.bind", network.raftBind());
        }
        peer = Addresses.requireFree("peer.bind", network.peerBind());
        peerAdvertised = withPort(network.peerAdvertised(), peer);
        warnUnlessResolvable("peer.advertised", peerAdvertised, "other nodes");
        for (ListenerConfig listener : network.listeners()) {
            String setting = "listeners." + listener.name();
            HostPort bind;
            try {
                bind = Addresses.requireFree(setting, listener.bind());
            } catch (StartFailure e) {
                if (!listener.optional()) {
                    throw e;
                }
                LOG.warn("{}; the listener is optional, so the node starts without it", e.getMessage());
                continue;
            }
            HostPort advertised = listener.advertised();
            if (listener.protocol().isAdvertised()) {
                warnUnlessResolvable(setting, advertised, "clients");
            }
            listeners.add(listener.at(bind, withPort(advertised, bind)));
        }
    }

    List<ListenerConfig> listeners() {
        return List.copyOf(listeners);
    }

    /** Returns the Raft bind address. It is unchecked and unchanged on a node that is not in {@code quorum.voters}. */
    HostPort raft() {
        return raft;
    }

    /** Returns the bind address of the peer port. */
    HostPort peer() {
        return peer;
    }

    HostPort peerAdvertised() {
        return peerAdvertised;
    }

    /** Returns the endpoints at which clients and other nodes reach this node, for its registration. */
    List<Endpoint> endpoints() {
        List<Endpoint> endpoints = new ArrayList<>();
        listeners.stream()
                .filter(listener -> listener.protocol().isAdvertised())
                .forEach(listener -> endpoints.add(endpoint(listener.name(), listener.advertised())));
        endpoints.add(endpoint(PeerListener.ENDPOINT, peerAdvertised));
        return endpoints;
    }

    private static Endpoint endpoint(String name, HostPort address) {
        return new Endpoint(name, address.host(), address.port());
    }

    /** Returns the configured voters, with the chosen ports in this node's entry. */
    QuorumConfig quorum() {
        return new QuorumConfig(config.quorum().voters().stream()
                .map(v -> v.nodeId() == config.identity().id()
                        ? new VoterAddress(v.nodeId(), withPort(v.raft(), raft), withPort(v.peer(), peer))
                        : v)
                .toList());
    }

    /** Returns whether {@code quorum.voters} names this node. */
    boolean isVoter() {
        return config.quorum().isVoter(config.identity().id());
    }

    private static HostPort withPort(HostPort address, HostPort bound) {
        return address.port() == 0 ? address.withPort(bound.port()) : address;
    }

    private static void warnUnlessResolvable(String setting, HostPort advertised, String audience) {
        try {
            InetAddress unused = InetAddress.getByName(advertised.host());
        } catch (UnknownHostException e) {
            LOG.warn(
                    "{}: the advertised host {} cannot be resolved on this machine; make sure that {} can resolve it",
                    setting,
                    advertised,
                    audience);
        }
    }
}
