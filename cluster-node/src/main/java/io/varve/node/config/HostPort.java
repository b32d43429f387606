// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import com.google.common.net.HostAndPort;
import io.varve.transport.LoopbackHost;
import java.net.InetSocketAddress;
import java.util.Set;

/**
 * A host (name, IPv4, or IPv6 without brackets) and a TCP port, 0 to 65535; port 0 lets the system choose one.
 * <i>Immutable.</i>
 */
public record HostPort(String host, int port) {

    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    public HostPort {
        if (host.isBlank()) {
            throw new IllegalArgumentException("must name a host before the port");
        }
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("must have a port from 0 to 65535, but the port is " + port);
        }
    }

    /** Reads {@code host:port} or {@code [ipv6]:port}. */
    public static HostPort parse(String text) {
        HostAndPort address;
        try {
            address = HostAndPort.fromString(text.strip()).requireBracketsForIPv6();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "must be HOST:PORT with a port from 0 to 65535, and an IPv6 address in brackets, but is '" + text
                            + "'");
        }
        if (!address.hasPort()) {
            throw new IllegalArgumentException("must be HOST:PORT, but is '" + text + "'");
        }
        return new HostPort(address.getHost().strip(), address.getPort());
    }

    public HostPort withPort(int other) {
        return new HostPort(host, other);
    }

    /** Returns whether the host is written as a loopback address. It does not resolve names. */
    public boolean isLoopback() {
        return LoopbackHost.is(host);
    }

    /** Returns whether the host stands for all local addresses. A node can bind such an address, but must not advertise it. */
    public boolean isWildcard() {
        return WILDCARDS.contains(host);
    }

    /** Resolves the host now; the result may be unresolved. */
    public InetSocketAddress resolve() {
        return new InetSocketAddress(host, port);
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
