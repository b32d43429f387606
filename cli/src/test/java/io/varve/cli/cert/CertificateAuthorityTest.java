// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Certificates have what RFC 5280 requires, which {@code openssl verify -x509_strict} and Python 3.13 enforce. */
class CertificateAuthorityTest {
    private static final Subject NODE = Subject.node(1, List.of("localhost"));

    @TempDir
    private Path directory;

    @Test
    void shouldLinkEveryCertificateToItsCaByKeyIdentifiers() throws Exception {
        CertificateAuthority.create(directory);
        byte[] ca = subjectKey(directory.resolve("ca.crt"));
        assertThat(ca).hasSize(20);
        assertThat(CertificateAuthority.open(directory).hasKeyIdentifier()).isTrue();
        for (Subject subject : List.of(NODE, Subject.client("billing"))) {
            Path issued = issue(subject);
            assertThat(authorityKey(issued)).isEqualTo(ca);
            assertThat(subjectKey(issued)).hasSize(20).isNotEqualTo(ca);
            assertTrusted(issued);
        }
    }

    @Test
    void shouldStillIssueTrustedCertificatesFromACaWithoutAKeyIdentifier() throws Exception {
        writeCa(new byte[0]);
        assertThat(CertificateAuthority.open(directory).hasKeyIdentifier()).isFalse();
        assertTrusted(issue(NODE));
    }

    @Test
    void shouldRepeatTheKeyIdentifierOfACaThatAnotherToolCreated() throws Exception {
        byte[] identifier = {1, 2, 3, 4};
        writeCa(identifier);
        Path issued = issue(NODE);
        assertThat(authorityKey(issued)).isEqualTo(identifier);
        assertTrusted(issued);
    }

    @Test
    void shouldSignWithTheCertificateThatBelongsToTheKey() throws Exception {
        CertificateAuthority.create(directory);
        CertificateAuthority.create(directory.resolve("old"));
        Path ca = directory.resolve("ca.crt");
        byte[] own = subjectKey(ca);
        String old = Files.readString(directory.resolve("old/ca.crt"));
        Files.writeString(ca, old + Files.readString(ca));
        assertThat(authorityKey(issue(NODE))).isEqualTo(own);

        Files.writeString(ca, old);
        assertThatThrownBy(() -> CertificateAuthority.open(directory)).hasMessageContaining("belongs to ca.key");
    }

    @Test
    void shouldReadItsFilesInUtf8WithAMarkAndNameAnotherEncoding() throws Exception {
        CertificateAuthority.create(directory);
        Path key = directory.resolve("ca.key");
        String marked = "\ufeff" + Files.readString(key).replace("\n", "\r\n");

        Files.writeString(key, marked);
        assertTrusted(issue(NODE));

        Files.write(key, marked.getBytes("UTF-16LE"));
        assertThatThrownBy(() -> CertificateAuthority.open(directory)).hasMessageContaining("ca.key is not UTF-8 text");
    }

    private Path issue(Subject subject) {
        CertificateAuthority.open(directory).issue(subject, subject.outputDirectory(directory));
        return subject.outputDirectory(directory).resolve("tls.crt");
    }

    /** @param keyIdentifier empty for none, as in the CAs of earlier releases */
    private void writeCa(byte[] keyIdentifier) throws Exception {
        KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X500Name name = new X500Name("CN=Existing CA");
        Instant now = Instant.now();
        var builder = new JcaX509v3CertificateBuilder(
                        name,
                        BigInteger.TEN,
                        Date.from(now.minus(Duration.ofDays(1))),
                        Date.from(now.plus(Duration.ofDays(1))),
                        name,
                        pair.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        if (keyIdentifier.length > 0) {
            builder.addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(keyIdentifier));
        }
        PemOutput.secret(directory.resolve("ca.key"), pair.getPrivate());
        PemOutput.open(
                directory.resolve("ca.crt"),
                builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate())));
    }

    private void assertTrusted(Path issued) throws Exception {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry("ca", certificate(directory.resolve("ca.crt")));
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        X509TrustManager trust = (X509TrustManager) factory.getTrustManagers()[0];
        X509Certificate[] chain = {certificate(issued)};
        assertThatCode(() -> trust.checkClientTrusted(chain, "EC")).doesNotThrowAnyException();
    }

    private static X509Certificate certificate(Path file) throws Exception {
        try (InputStream in = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    private static byte[] subjectKey(Path file) throws IOException {
        return SubjectKeyIdentifier.fromExtensions(extensions(file)).getKeyIdentifier();
    }

    private static byte[] authorityKey(Path file) throws IOException {
        return AuthorityKeyIdentifier.fromExtensions(extensions(file)).getKeyIdentifierOctets();
    }

    private static Extensions extensions(Path file) throws IOException {
        return PemInput.read(file).all(X509CertificateHolder.class).get(0).getExtensions();
    }
}
