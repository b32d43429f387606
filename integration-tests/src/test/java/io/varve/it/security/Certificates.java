// SPDX-License-Identifier: Apache-2.0
package io.varve.it.security;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.transport.Revocations;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/** An authority, and what it has signed, in directories as people have them. Confined to one thread. */
final class Certificates {

    private final Path directory;
    private final X509Bundle authority;

    Certificates(Path directory) throws Exception {
        this.directory = Files.createDirectories(directory);
        this.authority = new CertificateBuilder()
                .subject("CN=" + directory.getFileName())
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(ca(), authority.getCertificatePEM());
    }

    Path ca() {
        return directory.resolve("ca.crt");
    }

    /** A directory with tls.crt, tls.key and ca.crt. */
    record Issued(Path place, String serial) {
        Path certificate() {
            return place.resolve("tls.crt");
        }

        Path key() {
            return place.resolve("tls.key");
        }
    }

    static CertificateBuilder client(String name) {
        return new CertificateBuilder()
                .subject("CN=" + name)
                .notAfter(Instant.now().plus(Duration.ofDays(365)));
    }

    static CertificateBuilder node(int id) {
        return client("node").addSanIpAddress("127.0.0.1").addSanUriName(URI.create("varve:node:" + id));
    }

    static CertificateBuilder expired(CertificateBuilder what) {
        return what.notBefore(Instant.now().minusSeconds(7_200))
                .notAfter(Instant.now().minusSeconds(3_600));
    }

    Issued issue(CertificateBuilder what) throws Exception {
        X509Bundle made = what.buildIssuedBy(authority);
        Issued issued =
                new Issued(Files.createTempDirectory(directory, "issued"), Revocations.serial(made.getCertificate()));
        Files.writeString(issued.certificate(), made.getCertificatePEM());
        Files.writeString(issued.key(), made.getPrivateKeyPEM());
        Files.copy(ca(), issued.place().resolve("ca.crt"));
        return issued;
    }

    /** Issues a certificate for a client that takes no PEM files. */
    KeyManagerFactory keyManagers(CertificateBuilder what) throws Exception {
        return what.buildIssuedBy(authority).toKeyManagerFactory();
    }

    TrustManagerFactory trustManagers() throws Exception {
        return authority.toTrustManagerFactory();
    }

    /** As Kubernetes replaces a secret. */
    static Issued link(Path link, Issued target) throws IOException {
        Files.move(
                Files.createSymbolicLink(link.resolveSibling("next"), target.place()),
                link,
                StandardCopyOption.ATOMIC_MOVE);
        return new Issued(link, target.serial());
    }
}
