// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.util.NetUtil;
import java.math.BigInteger;

/**
 * The addresses that share a prefix. Netty's {@code IpSubnetFilterRule} cannot replace it, because that also matches every IPv6 address whose prefix is all
 * ones, so that {@code fc00::/7} would contain {@code fe80::1}. <i>Immutable.</i>
 */
public record IpNetwork(BigInteger prefix, int addressBytes, int hostBits) {
    /**
     * Parses CIDR notation or a single address. It rejects host names, because a forged DNS response could put any host into the network.
     *
     * @throws IllegalArgumentException with the end of a sentence about a list that has this text
     */
    public static IpNetwork parse(String text) {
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
        return new IpNetwork(new BigInteger(1, address).shiftRight(hostBits), address.length, hostBits);
    }

    public boolean contains(byte[] address) {
        return address.length == addressBytes
                && new BigInteger(1, address).shiftRight(hostBits).equals(prefix);
    }
}
