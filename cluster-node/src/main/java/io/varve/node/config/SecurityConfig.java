// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.broker.oidc.OidcSettings;
import io.varve.metadata.access.AccessMode;
import io.varve.transport.PeerTls;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The node's security settings. They hold the paths of secrets, never the secrets themselves. <i>Immutable.</i>
 *
 * @param isOn whether every port requires TLS and authentication by default
 * @param tlsDirectory holds the node's certificate and key, and the cluster's CA certificates
 * @param peerTls whether connections between nodes use mTLS
 * @param initialAclMode the mode for a secure cluster that has none yet; null unless an operator has chosen one
 * @param oidc null without single sign-on
 * @param connectionsPerAddress the limit for all client listeners together; 0 for no limit
 * @param consoleActions whether the console may change anything
 */
public record SecurityConfig(
        boolean isOn,
        Path tlsDirectory,
        PeerTls.Mode peerTls,
        @Nullable Path adminFile,
        @Nullable AccessMode initialAclMode,
        @Nullable OidcSettings oidc,
        String mappingRules,
        @Nullable Path httpTokenFile,
        int connectionsPerAddress,
        ConsoleClients consoleClients,
        boolean consoleActions) {

    /** The client addresses from which the console accepts requests. */
    public enum ConsoleClients {
        LOOPBACK,
        ANY
    }
}
