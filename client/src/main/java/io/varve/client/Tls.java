// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.transport.ClientTrust;
import io.varve.transport.TlsFileException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Encrypted connections, and whose nodes a client believes to be those of its cluster. <i>Immutable.</i> */
public final class Tls {
    private final ClientTrust trust;

    private final boolean reloads;

    private Tls(ClientTrust trust, boolean reloads) {
        this.reloads = reloads;
        this.trust = trust;
    }

    /**
     * Believes certificates that an authority in this file signed: the {@code ca.crt} of the cluster, in PEM.
     *
     * @throws IllegalArgumentException if there is no certificate in it; the message says what is wrong
     */
    public static Tls trust(Path authorities) {
        try {
            return new Tls(ClientTrust.of(authorities), false);
        } catch (TlsFileException e) {
            throw unusable(e);
        }
    }

    /** Believes what this Java believes, for nodes whose certificates are of a public authority. */
    public static Tls system() {
        return new Tls(ClientTrust.ofSystem(), false);
    }

    /**
     * As {@link #trust(Path)}, and shows a certificate, whose subject is who this client is: {@code User:CN=billing}.
     *
     * @throws IllegalArgumentException if a file is unusable, or the key is not that of the certificate
     */
    public static Tls fromPem(Path authorities, Path certificate, Path key) {
        try {
            return new Tls(ClientTrust.of(authorities, certificate, key), false);
        } catch (TlsFileException e) {
            throw unusable(e);
        }
    }

    /** The same with a look at its files every ten seconds: new ones count for what begins afterwards, unusable ones do not. */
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
