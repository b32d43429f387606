// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.List;
import java.util.Optional;

/**
 * The node's addresses. <i>Immutable.</i>
 *
 * @param listeners the client listeners, of which at least one uses gRPC
 * @param peerBind the port for other nodes, which only trusted nodes may reach
 * @param peerAdvertised the address that other nodes connect to; port 0 stands for the bound port
 * @param raftBind the port of the metadata quorum, which only trusted nodes may reach
 * @param httpBind the port for health checks, metrics and the console
 */
public record NetworkConfig(
        List<ListenerConfig> listeners,
        HostPort peerBind,
        HostPort peerAdvertised,
        HostPort raftBind,
        HostPort httpBind,
        Optional<HostPort> consoleAdvertised) {

    public NetworkConfig {
        listeners = List.copyOf(listeners);
    }

    /** Returns the address at which browsers reach the console. */
    public HostPort console() {
        return consoleAdvertised.orElse(
                httpBind.isWildcard() ? listeners.getFirst().advertised().withPort(httpBind.port()) : httpBind);
    }
}
