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
 * @param connectionsPerAddress to the public listeners together; 0 for no limit
 * @param consoleActions whether the console may change anything
 */
public record SecurityConfig(
        boolean isOn,
        Path tlsDirectory,
        PeerTls.Mode peerTls,
        Logins logins,
        @Nullable Path httpTokenFile,
        int connectionsPerAddress,
        ConsoleClients consoleClients,
        boolean consoleActions) {

    /**
     * Who can authenticate, besides the users in the metadata.
     *
     * @param oidc null without single sign-on
     */
    public record Logins(@Nullable Path adminFile, @Nullable OidcSettings oidc, String mappingRules) {
        public Logins(@Nullable Path adminFile, @Nullable OidcSettings oidc) {
            this(adminFile, oidc, CertificateKeys.MAPPING_RULES.fallback());
        }
    }

    public @Nullable Path adminFile() {
        return logins.adminFile();
    }

    public @Nullable OidcSettings oidc() {
        return logins.oidc();
    }

    /** From which addresses the console takes requests. */
    public enum ConsoleClients {
        LOOPBACK,
        ANY
    }
}
