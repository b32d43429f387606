// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.transport.PeerTls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The node's whole configuration, with one record per component. <i>Immutable.</i> */
public record NodeConfig(
        IdentityConfig identity,
        LoggingConfig logging,
        StorageConfig storage,
        NetworkConfig network,
        SecurityConfig security,
        ThreadsConfig threads,
        MemoryConfig memory,
        DiskConfig disk,
        TimersConfig timers,
        QuorumConfig quorum,
        ClusterConfig cluster,
        Map<FeatureSettings, Record> features) {

    /** Returns what a feature's settings were read into. */
    public <T extends Record> T feature(Class<T> type) {
        return features.values().stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("Features.SETTINGS has no reader for " + type));
    }

    /** Returns whether the console accepts requests from addresses other than loopback. */
    public boolean isConsoleRemote() {
        return security.consoleClients() == SecurityConfig.ConsoleClients.ANY;
    }

    /** Returns whether the console requires authentication. It does if any listener does, so that it cannot be used to bypass one. */
    public boolean consoleMustLogIn() {
        return security.isOn() || network.listeners().stream().anyMatch(ListenerConfig::mustLogIn);
    }

    /** Describes the ports that give a client on another machine full access. */
    public List<String> unprotected(boolean enforcesAcls) {
        List<String> ports = new ArrayList<>();
        for (ListenerConfig listener : network.listeners()) {
            boolean isReachable = !listener.bind().isLoopback()
                    || !listener.admission().proxies().networks().isEmpty();
            if (!enforcesAcls && !listener.mustLogIn() && isReachable) {
                ports.add("listener " + listener.name() + " at " + listener.bind());
            }
        }
        if (!enforcesAcls
                && isConsoleRemote()
                && !consoleMustLogIn()
                && !network.httpBind().isLoopback()) {
            ports.add("console at " + network.httpBind());
        }
        if (security.peerTls() != PeerTls.Mode.STRICT) {
            Stream.of(network.peerBind(), network.raftBind())
                    .filter(bind -> !bind.isLoopback())
                    .forEach(bind -> ports.add("inter-node port at " + bind));
        }
        return ports;
    }
}
