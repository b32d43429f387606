// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * What somebody shows, and proves to have.
 *
 * @param chain its own certificate first, then those between it and the authority
 */
record TlsIdentity(PrivateKey key, List<X509Certificate> chain) {

    static TlsIdentity of(PemFile certificate, PemFile key) throws TlsFileException {
        PrivateKey privateKey = key.privateKey();
        if (!TlsEngine.signsWith(privateKey)) {
            throw new TlsFileException(
                    "the key in " + key.path() + " is " + privateKey.getAlgorithm()
                            + ", but BoringSSL supports only RSA and EC",
                    "issue an RSA or EC key, or use Java's slower TLS on both sides:"
                            + " VARVE_JAVA_OPTS=-Dio.netty.handler.ssl.noOpenSsl=true");
        }
        List<X509Certificate> chain = new ArrayList<>(certificate.certificates());
        // Some tools write the authority first.
        X509Certificate own = chain.stream()
                .filter(one -> belongTogether(privateKey, one))
                .findFirst()
                .orElseThrow(() -> new TlsFileException(
                        "the key in " + key.path() + " does not match the certificate in "
                                + certificate.path().getFileName(),
                        "use a key and a certificate that were issued together; if the files are being replaced, the"
                                + " error clears by itself"));
        chain.remove(own);
        chain.add(0, own);
        return new TlsIdentity(privateKey, List.copyOf(chain));
    }

    X509Certificate certificate() {
        return chain.get(0);
    }

    void requireValidNow(Path file) throws TlsFileException {
        try {
            certificate().checkValidity();
        } catch (CertificateException e) {
            throw new TlsFileException(
                    "the certificate in " + file + " is not valid now: it is valid from "
                            + certificate().getNotBefore().toInstant() + " to "
                            + certificate().getNotAfter().toInstant(),
                    "issue a new certificate",
                    e);
        }
    }

    private static boolean belongTogether(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(
                    switch (key.getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> key.getAlgorithm();
                    });
            signature.initSign(key);
            signature.update(certificate.getEncoded());
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(certificate.getEncoded());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // a key of another kind
        }
    }
}
