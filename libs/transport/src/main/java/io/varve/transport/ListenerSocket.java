// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Where and how clients connect. *Immutable.*
 *
 * @param certificate that is shown; null for no TLS
 * @param proxies that name their clients with the PROXY protocol; a gRPC listener has none
 */
public record ListenerSocket(
        SocketAddress address, @Nullable ServerCertificate certificate, ConnectionLimit limit, TrustedProxies proxies) {

    public ListenerSocket(SocketAddress address, @Nullable ServerCertificate certificate, ConnectionLimit limit) {
        this(address, certificate, limit, TrustedProxies.NONE);
    }

    /** Without TLS, for any number. */
    public static ListenerSocket plain(SocketAddress address) {
        return new ListenerSocket(address, null, ConnectionLimit.none());
    }
}
