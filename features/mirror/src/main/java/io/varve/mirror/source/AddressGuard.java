// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.netty.util.NetUtil;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which resolved addresses a node may connect to (X3). The source chooses the addresses that it advertises, and must not be able to point a
 * node at the node's own host or at its cloud provider. <i>Pure.</i>
 */
final class AddressGuard {
    private static final int IPV4_BYTES = 4;
    private static final int IPV6_BYTES = 16;

    /** IPv4-mapped addresses and those of NAT64, both of which end in the IPv4 address that they reach. */
    private static final List<Network> CARRY_IPV4 = List.of(
            new Network(new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, 0, 0, 0, 0}, 96),
            Network.parse("64:ff9b::/96"));

    private static final List<Network> LOOPBACK = networks("127.0.0.0/8", "::1");

    /** The last one also holds the obsolete IPv4-compatible addresses. */
    private static final List<Network> WILDCARD = networks("0.0.0.0/8", "::/96");

    private static final List<Network> LINK_LOCAL = networks("169.254.0.0/16", "fe80::/10");
    private static final List<Network> MULTICAST = networks("224.0.0.0/4", "255.255.255.255", "ff00::/8");

    /** The metadata services outside the link-local ranges: those of AWS, Google, Azure, Alibaba and Oracle. */
    private static final List<Network> CLOUD_METADATA =
            networks("fd00:ec2::/32", "fd20:ce::254", "168.63.129.16", "100.100.100.200", "192.0.0.192");

    private AddressGuard() {}

    /** The addresses that share a prefix. */
    static final class Network {
        private final byte[] address;
        private final int prefixBits;

        private Network(byte[] address, int prefixBits) {
            this.address = address;
            this.prefixBits = prefixBits;
        }

        /**
         * Parses CIDR notation or a single address. It never resolves a name.
         *
         * @throws IllegalArgumentException if the text is neither
         */
        static Network parse(String text) {
            String[] parts = text.split("/", -1);
            byte[] address = NetUtil.createByteArrayFromIpAddressString(parts[0]);
            if (address == null || parts.length > 2) {
                throw new IllegalArgumentException("not a network");
            }
            int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : address.length * Byte.SIZE;
            if (bits < 0 || bits > address.length * Byte.SIZE) {
                throw new IllegalArgumentException("not a prefix length");
            }
            return new Network(address, bits);
        }

        boolean contains(byte[] other) {
            if (other.length != address.length) {
                return false;
            }
            for (int bit = 0; bit < prefixBits; bit++) {
                if (((address[bit / Byte.SIZE] ^ other[bit / Byte.SIZE]) & (0x80 >> (bit % Byte.SIZE))) != 0) {
                    return false;
                }
            }
            return true;
        }
    }

    static boolean isLoopback(byte[] address) {
        return isIn(LOOPBACK, unwrap(address));
    }

    /**
     * Returns why an address is refused, as the end of a sentence that begins with "the address is".
     *
     * @param bootstrapIsLoopback whether a bootstrap address is loopback, which means that the source runs on the node's host
     * @param allowed the source file's {@code allowed.networks}, or empty for all. They lift none of the other refusals.
     */
    static Optional<String> refusal(byte[] address, boolean bootstrapIsLoopback, List<Network> allowed) {
        byte[] target = unwrap(address);
        if (isIn(LOOPBACK, target)) {
            if (!bootstrapIsLoopback) {
                return Optional.of("a loopback address, which is the node's own host");
            }
        } else if (isIn(WILDCARD, target)) {
            return Optional.of("a wildcard address");
        } else if (isIn(LINK_LOCAL, target)) {
            return Optional.of("a link-local address");
        } else if (isIn(MULTICAST, target)) {
            return Optional.of("a multicast or broadcast address");
        } else if (isIn(CLOUD_METADATA, target)) {
            return Optional.of("the address of a cloud metadata service");
        }
        return allowed.isEmpty() || isIn(allowed, target) || isIn(allowed, address)
                ? Optional.empty()
                : Optional.of("outside the source file's allowed.networks");
    }

    private static byte[] unwrap(byte[] address) {
        return isIn(CARRY_IPV4, address) ? Arrays.copyOfRange(address, IPV6_BYTES - IPV4_BYTES, IPV6_BYTES) : address;
    }

    private static boolean isIn(List<Network> networks, byte[] address) {
        return networks.stream().anyMatch(network -> network.contains(address));
    }

    private static List<Network> networks(String... texts) {
        return Stream.of(texts).map(Network::parse).toList();
    }
}
