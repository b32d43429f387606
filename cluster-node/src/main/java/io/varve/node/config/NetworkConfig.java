// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.transport.PeerTls;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Where the node can be reached. <i>Immutable.</i>
 *
 * @param listeners public gRPC, at least one
 * @param peerBind where other nodes reach this one; for trusted nodes only
 * @param peerAdvertised what other nodes are told; port 0 stands for the port bound
 * @param raftBind the metadata quorum; for trusted peers only
 * @param httpBind health and metrics
 */
public record NetworkConfig(
        List<ListenerConfig> listeners,
        HostPort peerBind,
        HostPort peerAdvertised,
        HostPort raftBind,
        HostPort httpBind,
        SecurityConfig security) {

    public NetworkConfig {
        listeners = List.copyOf(listeners);
    }

    /** Whether the console takes requests from other addresses than loopback. */
    public boolean isConsoleRemote() {
        return security.consoleClients() == SecurityConfig.ConsoleClients.ANY;
    }

    /** Whether the console requires authentication; it is never an easier way in than a listener. */
    public boolean consoleMustLogIn() {
        return security.isOn() || listeners.stream().anyMatch(ListenerConfig::mustLogIn);
    }

    /** The ports at which somebody from another machine may do everything, for people. */
    public List<String> unprotected(boolean rulesCount) {
        List<String> ports = new ArrayList<>();
        for (ListenerConfig listener : listeners) {
            boolean isReachable = !listener.bind().isLoopback()
                    || !listener.admission().proxies().networks().isEmpty();
            if (!rulesCount && !listener.mustLogIn() && isReachable) {
                ports.add("listener " + listener.name() + " at " + listener.bind());
            }
        }
        if (!rulesCount && isConsoleRemote() && !consoleMustLogIn() && !httpBind.isLoopback()) {
            ports.add("console at " + httpBind);
        }
        if (security.peerTls() != PeerTls.Mode.STRICT) {
            Stream.of(peerBind, raftBind)
                    .filter(bind -> !bind.isLoopback())
                    .forEach(bind -> ports.add("inter-node port at " + bind));
        }
        return ports;
    }
}
