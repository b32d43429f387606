// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.transport.IpNetwork;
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
    private static final List<IpNetwork> CARRY_IPV4 = networks("::ffff:0:0/96", "64:ff9b::/96");

    private static final List<IpNetwork> LOOPBACK = networks("127.0.0.0/8", "::1");

    /** The last one also holds the obsolete IPv4-compatible addresses. */
    private static final List<IpNetwork> WILDCARD = networks("0.0.0.0/8", "::/96");

    private static final List<IpNetwork> LINK_LOCAL = networks("169.254.0.0/16", "fe80::/10");
    private static final List<IpNetwork> MULTICAST = networks("224.0.0.0/4", "255.255.255.255", "ff00::/8");

    /** The metadata services outside the link-local ranges: those of AWS, Google, Azure, Alibaba and Oracle. */
    private static final List<IpNetwork> CLOUD_METADATA =
            networks("fd00:ec2::/32", "fd20:ce::254", "168.63.129.16", "100.100.100.200", "192.0.0.192");

    private AddressGuard() {}

    static boolean isLoopback(byte[] address) {
        return isIn(LOOPBACK, unwrap(address));
    }

    /**
     * Returns why an address is refused, as the end of a sentence that begins with "the address is".
     *
     * @param bootstrapIsLoopback whether a bootstrap address is loopback, which means that the source runs on the node's host
     * @param allowed the source file's {@code allowed.networks}, or empty for all. They lift none of the other refusals.
     */
    static Optional<String> refusal(byte[] address, boolean bootstrapIsLoopback, List<IpNetwork> allowed) {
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

    private static boolean isIn(List<IpNetwork> networks, byte[] address) {
        return networks.stream().anyMatch(network -> network.contains(address));
    }

    private static List<IpNetwork> networks(String... texts) {
        return Stream.of(texts).map(IpNetwork::parse).toList();
    }
}
