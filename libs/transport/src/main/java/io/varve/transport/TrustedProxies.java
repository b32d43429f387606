// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.InetAddress;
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
        networks.forEach(Network::parse);
    }

    boolean contains(SocketAddress peer) {
        return peer instanceof InetSocketAddress socket
                && networks.stream().map(Network::parse).anyMatch(network -> network.contains(socket.getAddress()));
    }

    private record Network(BigInteger prefix, int addressBytes, int hostBits) {
        /** Rejects host names, because a forged DNS response could make any host a trusted proxy. */
        static Network parse(String text) {
            String[] parts = text.split("/", 2);
            byte[] address = NetUtil.createByteArrayFromIpAddressString(parts[0]);
            if (address == null || (parts.length == 2 && !parts[1].matches("\\d{1,3}"))) {
                throw new IllegalArgumentException(
                        "must list IP addresses or networks such as 10.0.0.0/24, but has '" + text + "'");
            }
            int bits = address.length * Byte.SIZE;
            int hostBits = parts.length == 2 ? bits - Integer.parseInt(parts[1]) : 0;
            if (hostBits < 0) {
                throw new IllegalArgumentException(
                        "has '" + text + "', but the prefix length of this address can be at most " + bits);
            }
            return new Network(new BigInteger(1, address).shiftRight(hostBits), address.length, hostBits);
        }

        boolean contains(InetAddress peer) {
            byte[] address = peer.getAddress();
            return address.length == addressBytes
                    && new BigInteger(1, address).shiftRight(hostBits).equals(prefix);
        }
    }
}
