// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Believes certificates of nodes, and of nobody else whom the same authority has signed: clients are among these. *Thread-safe.* */
final class NodeTrust extends X509ExtendedTrustManager {
    private volatile @Nullable X509ExtendedTrustManager authorities; // as of the last reading of their file

    private final Revocations revocations;

    NodeTrust(Revocations revocations) {
        this.revocations = revocations;
    }

    void believe(X509ExtendedTrustManager now) {
        authorities = now;
    }

    private X509ExtendedTrustManager authorities() throws CertificateException {
        X509ExtendedTrustManager now = authorities;
        if (now == null) {
            throw new CertificateException(
                    "this node has no " + PeerTls.AUTHORITIES_FILE + ", so it trusts no certificate");
        }
        return now;
    }

    private void requireNode(X509Certificate[] chain) throws CertificateException {
        if (revocations.has(chain[0])) {
            throw new CertificateException("its certificate " + Revocations.serial(chain[0]) + " is revoked");
        }
        if (CertificateNames.of(chain[0]).node().isEmpty()) {
            throw new CertificateException(
                    "its certificate is not a node certificate: it lacks the name varve:node:ID");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        authorities().checkClientTrusted(chain, type, engine);
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
            throws CertificateException {
        authorities().checkServerTrusted(chain, type, engine);
        requireNode(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        authorities().checkClientTrusted(chain, type, socket);
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
            throws CertificateException {
        authorities().checkServerTrusted(chain, type, socket);
        requireNode(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        authorities().checkClientTrusted(chain, type);
        requireNode(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        authorities().checkServerTrusted(chain, type);
        requireNode(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        X509ExtendedTrustManager now = authorities;
        return now == null ? new X509Certificate[0] : now.getAcceptedIssuers();
    }
}
