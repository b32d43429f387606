// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.net.Socket;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Java's own decision about a server's certificate, with a sentence that says what is wrong with it. *Thread-safe.* */
final class ServerTrustCheck extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager java;
    private final String authorities;
    private final boolean anyName;

    /** @param authorities where those are from that are trusted, for people */
    ServerTrustCheck(X509ExtendedTrustManager java, String authorities) {
        this(java, authorities, false);
    }

    private ServerTrustCheck(X509ExtendedTrustManager java, String authorities, boolean anyName) {
        this.anyName = anyName;
        this.java = java;
        this.authorities = authorities;
    }

    ServerTrustCheck forAnyName() {
        return new ServerTrustCheck(java, authorities, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        try {
            java.checkServerTrusted(chain, type, anyName ? null : engine); // the engine knows whom it has dialled

        } catch (CertificateException e) {
            throw new UntrustedCertificateException(sentence(chain, e), e);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        java.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkServerTrusted(chain, type);
    }

    private String sentence(X509Certificate[] chain, CertificateException failure) {
        X509Certificate shown = chain[0];
        Instant now = Instant.now();
        if (now.isAfter(shown.getNotAfter().toInstant())) {
            return "the server's certificate expired on " + shown.getNotAfter().toInstant()
                    + "; replace tls.crt and tls.key on that node, which reloads them without a restart";
        }
        if (now.isBefore(shown.getNotBefore().toInstant())) {
            return "the server's certificate is not valid before "
                    + shown.getNotBefore().toInstant() + ", and the local time is " + now;
        }
        if (isOfStranger(failure)) {
            return "the server's certificate was issued by \"" + CertificateNames.common(shown.getIssuerX500Principal())
                    + "\", which is not a trusted CA (" + authorities + few()
                    + "): the server belongs to another cluster, or the CA file is out of date";
        }
        return "the server's certificate is for " + CertificateNames.of(shown).hosts()
                + ": connect with one of these names, or issue a certificate that also has the name you used";
    }

    /** Java's own list has a hundred. */
    private String few() {
        List<String> names = CertificateNames.subjects(java.getAcceptedIssuers());
        return names.size() > 3 ? "" : " has \"" + String.join("\", \"", names) + "\"";
    }

    private static boolean isOfStranger(Throwable failure) {
        return CallFailure.find(failure, CertPathBuilderException.class) != null
                || CallFailure.find(failure, CertPathValidatorException.class) != null;
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return java.getAcceptedIssuers();
    }

    // ---- a client is never asked for a certificate through this ----

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        java.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        java.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        java.checkClientTrusted(chain, type);
    }
}
