// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.oidc.OidcSettings;
import io.varve.transport.PeerTls;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * How the node keeps strangers out. Names of files, never what is in them. <i>Immutable.</i>
 *
 * @param isOn whether everything has TLS and wants a login, unless a setting of its own says otherwise
 * @param tlsDirectory the node's certificate and key, and the cluster's authorities
 * @param peerTls whether nodes speak TLS with each other
 * @param oidc null without single sign-on
 * @param connectionsPerAddress to the public listeners together; 0 for no limit
 * @param consoleActions whether the console may change anything
 */
public record SecurityConfig(
        boolean isOn,
        Path tlsDirectory,
        PeerTls.Mode peerTls,
        @Nullable Path adminFile,
        @Nullable OidcSettings oidc,
        String mappingRules,
        @Nullable Path httpTokenFile,
        int connectionsPerAddress,
        ConsoleClients consoleClients,
        boolean consoleActions) {

    /** From which addresses the console takes requests. */
    public enum ConsoleClients {
        LOOPBACK,
        ANY
    }
}
