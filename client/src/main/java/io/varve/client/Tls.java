// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.transport.ClientTrust;
import io.varve.transport.TlsFileException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** The TLS configuration of a client: the CAs that it trusts and, for mTLS, its own certificate. <i>Immutable.</i> */
public final class Tls {
    private final ClientTrust trust;

    private final boolean reloads;

    private Tls(ClientTrust trust, boolean reloads) {
        this.reloads = reloads;
        this.trust = trust;
    }

    /**
     * Returns a configuration that trusts the CA certificates in a PEM file, usually the cluster's {@code ca.crt}.
     *
     * @throws IllegalArgumentException if the file cannot be read or contains no certificate
     */
    public static Tls trust(Path authorities) {
        try {
            return new Tls(ClientTrust.of(authorities), false);
        } catch (TlsFileException e) {
            throw unusable(e);
        }
    }

    /**
     * Returns a configuration that uses the JVM's default trust store, for nodes whose certificates are issued by a
     * public CA.
     */
    public static Tls system() {
        return new Tls(ClientTrust.ofSystem(), false);
    }

    /**
     * Returns a configuration for mTLS. It trusts CAs like {@link #trust(Path)}, and presents a client certificate
     * whose subject becomes the principal, for example {@code User:CN=billing}.
     *
     * @throws IllegalArgumentException if a file is unusable, or the key does not match the certificate
     */
    public static Tls fromPem(Path authorities, Path certificate, Path key) {
        try {
            return new Tls(ClientTrust.of(authorities, certificate, key), false);
        } catch (TlsFileException e) {
            throw unusable(e);
        }
    }

    /**
     * Returns a configuration with initialized factories, such as those of a trust store and a key store.
     *
     * @param keys has the client's certificate for mTLS, or is null
     */
    public static Tls fromManagers(TrustManagerFactory trust, @Nullable KeyManagerFactory keys) {
        return new Tls(ClientTrust.of(trust, keys), false);
    }

    /**
     * Returns a configuration that calls the supplier every 10 seconds, and changes like {@link #reload()} when it
     * returns another instance. The supplier must neither block nor throw.
     */
    public static Tls following(Supplier<Tls> current) {
        return new Tls(ClientTrust.following(() -> current.get().trust), true);
    }

    /**
     * Returns a copy that checks its files for changes every 10 seconds, so that certificates can be rotated without a
     * restart. New files apply to calls and streams that start afterwards. If the new files are unusable, the client
     * logs a warning and keeps the previous ones.
     */
    public Tls reload() {
        return new Tls(trust, true);
    }

    private static IllegalArgumentException unusable(TlsFileException e) {
        boolean missing = e.getCause() instanceof NoSuchFileException;
        return new IllegalArgumentException(e.getMessage() + (missing ? "" : "; " + e.hint()), e);
    }

    boolean reloads() {
        return reloads;
    }

    ClientTrust trust() {
        return trust;
    }
}
