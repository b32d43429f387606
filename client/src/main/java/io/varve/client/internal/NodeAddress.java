// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import com.google.common.net.HostAndPort;
import io.varve.transport.LoopbackHost;

/**
 * The address of a node's listener. <i>Immutable.</i>
 *
 * @param host a name or an address, IPv6 without brackets
 */
public record NodeAddress(String host, int port) {
    /**
     * Reads {@code host:port} or {@code [v6]:port}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static NodeAddress parse(String text) {
        try {
            HostAndPort address = HostAndPort.fromString(text.trim());
            if (address.getPortOrDefault(0) > 0 && address.getHost().matches("[^\\s/]+")) {
                return new NodeAddress(address.getHost(), address.getPort());
            }
        } catch (IllegalArgumentException e) {
            // The exception below covers this case.
        }
        throw new IllegalArgumentException(
                "bootstrap address '" + text + "' is not host:port, for example localhost:7171");
    }

    /** Returns whether this is a loopback address, whose traffic does not leave the machine. */
    public boolean isThisMachine() {
        return LoopbackHost.is(host);
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
