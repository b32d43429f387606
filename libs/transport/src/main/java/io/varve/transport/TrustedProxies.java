// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;

/**
 * The load balancers whose connections begin with a PROXY protocol header. <i>Immutable.</i>
 *
 * @param networks IP addresses, each with an optional prefix length, as in {@code 10.0.0.0/24}
 */
public record TrustedProxies(List<String> networks) {
    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    /** @throws IllegalArgumentException with the end of a sentence about the list, if an element is not a network */
    public TrustedProxies {
        networks = List.copyOf(networks);
        networks.forEach(IpNetwork::parse);
    }

    boolean contains(SocketAddress peer) {
        return peer instanceof InetSocketAddress socket
                && networks.stream()
                        .map(IpNetwork::parse)
                        .anyMatch(
                                network -> network.contains(socket.getAddress().getAddress()));
    }
}
