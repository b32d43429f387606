// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.net.InetAddress;

/** Decides whether traffic to a host stays on this machine, and so may do without TLS. Stateless. */
public final class LoopbackHost {
    private LoopbackHost() {}

    /** Accepts {@code localhost} and loopback addresses, with or without brackets. No name is resolved, because DNS is not trusted. */
    public static boolean is(String host) {
        try {
            return host.equals("localhost") || InetAddress.ofLiteral(host).isLoopbackAddress();
        } catch (IllegalArgumentException name) {
            return false;
        }
    }
}
