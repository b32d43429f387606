// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.util.AdvancedTlsX509TrustManager;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Judges the certificates that clients show, by the cluster's `ca.crt`. The handshake only proves that a client has the key: judged
 * there, a certificate would be spared by a resumed session, and its owner would get a closed connection instead of a sentence.
 * *Thread-safe.*
 */
public final class ClientCertificates {

    private final Path file;
    private volatile @Nullable X509ExtendedTrustManager authorities; // as of the last reading

    /** Believes nobody before the first {@link #reload}. */
    public ClientCertificates(Path directory) {
        this.file = directory.resolve(PeerTls.AUTHORITIES_FILE);
    }

    /** @throws TlsFileException if the file is there and unusable; the one before stays in use */
    public void reload() throws TlsFileException {
        if (Files.exists(file)) {
            authorities = ClientTrust.trusting(PemFile.read(file));
        }
    }

    /** What the other side claims to be, its own certificate first; empty if it shows none. Worth nothing before {@link #problem}. */
    public static List<X509Certificate> shown(@Nullable SSLSession session) {
        try {
            return session == null
                    ? List.of()
                    : Arrays.stream(session.getPeerCertificates())
                            .map(X509Certificate.class::cast)
                            .toList();
        } catch (SSLPeerUnverifiedException e) {
            return List.of();
        }
    }

    /** Why it is not believed, as the end of a sentence about it; empty if it is. */
    public String problem(List<X509Certificate> chain) {
        X509ExtendedTrustManager trusted = authorities;
        X509Certificate own = chain.get(0);
        if (trusted == null) {
            return "cannot be checked: this node has no " + PeerTls.AUTHORITIES_FILE;
        }
        try {
            own.checkValidity();
            trusted.checkClientTrusted(
                    chain.toArray(X509Certificate[]::new), own.getPublicKey().getAlgorithm());
            return own.getSubjectX500Principal().getName().isEmpty() ? "has an empty subject" : "";
        } catch (CertificateExpiredException e) {
            return "expired on " + own.getNotAfter().toInstant();
        } catch (CertificateNotYetValidException e) {
            return "is not valid before " + own.getNotBefore().toInstant();
        } catch (CertificateException e) {
            return "was issued by \"" + CertificateNames.common(own.getIssuerX500Principal())
                    + "\", and no CA of this cluster accepts it as a client certificate";
        }
    }

    /** Returns the CA in the file that has issued a chain. Of several with that name, it is the one that expires last. */
    public Optional<X509Certificate> issuerOf(List<X509Certificate> chain) {
        X509ExtendedTrustManager trusted = authorities;
        X500Principal name = chain.get(chain.size() - 1).getIssuerX500Principal();
        return trusted == null
                ? Optional.empty()
                : Arrays.stream(trusted.getAcceptedIssuers())
                        .filter(ca -> ca.getSubjectX500Principal().equals(name))
                        .max(Comparator.comparing(X509Certificate::getNotAfter));
    }

    /** The authorities, for people. */
    public List<String> trusted() {
        X509ExtendedTrustManager trusted = authorities;
        return trusted == null ? List.of() : CertificateNames.subjects(trusted.getAcceptedIssuers());
    }

    /** Has a listener ask for a certificate, and take any or none. */
    static SslContextBuilder askedFor(SslContextBuilder listener) {
        return listener.clientAuth(ClientAuth.OPTIONAL).trustManager(judgedLater());
    }

    /** Lets any certificate through the handshake: each call asks whether it is believed. */
    private static AdvancedTlsX509TrustManager judgedLater() {
        try {
            return AdvancedTlsX509TrustManager.newBuilder()
                    .setVerification(AdvancedTlsX509TrustManager.Verification.INSECURELY_SKIP_ALL_VERIFICATION)
                    .build();
        } catch (CertificateException e) {
            throw new IllegalStateException("this JVM does not support TLS", e);
        }
    }
}
