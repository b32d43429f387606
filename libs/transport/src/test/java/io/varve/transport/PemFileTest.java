// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys and certificates as tools and people leave them. */
class PemFileTest {
    /** As `openssl ecparam -name prime256v1 -genkey` writes it; made for this test. */
    private static final String EC_KEY = """
            -----BEGIN EC PARAMETERS-----
            BggqhkjOPQMBBw==
            -----END EC PARAMETERS-----
            -----BEGIN EC PRIVATE KEY-----
            MHcCAQEEIPU4xfYSXtdr/ISXV5eK7tME0Mm5C+LFJX3kK1ooJD8hoAoGCCqGSM49
            AwEHoUQDQgAEE+fl72k9/iGMhY7sIxmi/a+yxd45h//fBmaabCgpB1LaBxZ2xF+k
            9QKIxSzOog6kKKJpMTYGhGxFRSG6WaM6Yg==
            -----END EC PRIVATE KEY-----
            """;

    /** In front of the key itself, in PKCS#8 of an RSA key with 2,048 bits. */
    private static final int WRAPPING_BYTES = 26;

    @TempDir
    private Path directory;

    private X509Bundle made;

    @BeforeEach
    void make() throws Exception {
        made = new CertificateBuilder()
                .subject("CN=node")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }

    private PemFile file(byte[] content) throws IOException {
        return PemFile.read(Files.write(directory.resolve("file"), content));
    }

    private PemFile file(String content) throws IOException {
        return file(content.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void shouldReadOneCertificateHoweverItWasSaved() throws Exception {
        String pem = made.getCertificatePEM();

        assertThat(file(pem).certificates()).containsExactly(made.getCertificate());
        assertThat(file("\ufeffsubject=CN = node\r\n" + pem.replace("\n", "\r\n") + "\r\n\r\n")
                        .certificates())
                .containsExactly(made.getCertificate());
        assertThat(file(("friendlyName: M\u00fcller\n" + pem).getBytes(StandardCharsets.ISO_8859_1))
                        .certificates())
                .containsExactly(made.getCertificate());
        assertThat(file(pem + pem).certificates()).hasSize(2);
    }

    @Test
    void shouldReadKeysOfEveryTool() throws Exception {
        KeyPair rsa = rsa();
        byte[] pkcs8 = rsa.getPrivate().getEncoded();
        byte[] pkcs1 = Arrays.copyOfRange(pkcs8, WRAPPING_BYTES, pkcs8.length);

        assertThat(file(made.getPrivateKeyPEM()).privateKey())
                .isEqualTo(made.getKeyPair().getPrivate());
        assertThat(file(block("PRIVATE KEY", pkcs8)).privateKey()).isEqualTo(rsa.getPrivate());
        assertThat(file(block("RSA PRIVATE KEY", pkcs1)).privateKey()).isEqualTo(rsa.getPrivate());
        assertThat(file(EC_KEY).privateKey().getAlgorithm()).isEqualTo("EC");
    }

    private static KeyPair rsa() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        return generator.generateKeyPair();
    }

    private static String block(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                + "-----\n";
    }

    @Test
    void shouldRefuseUtf16AndDer() throws Exception {
        byte[] wide = made.getCertificatePEM().getBytes(StandardCharsets.UTF_16);
        for (byte[] content : List.of(wide, made.getCertificate().getEncoded())) {
            assertThatThrownBy(() -> file(content).certificates()).hasMessageContaining("is not UTF-8 text");
            assertThatThrownBy(() -> file(content).privateKey()).hasMessageContaining("is not UTF-8 text");
        }
    }

    @Test
    void shouldSayWhatIsWrong() {
        assertThatThrownBy(() -> PemFile.read(directory.resolve("none"))).hasMessageContaining("does not exist");
        assertThatThrownBy(() -> file(made.getPrivateKeyPEM()).certificates()).hasMessageContaining("no certificate");
        assertThatThrownBy(() -> file(made.getCertificatePEM()).privateKey()).hasMessageContaining("no private key");
        assertThatThrownBy(
                        () -> file(block("ENCRYPTED PRIVATE KEY", new byte[9])).privateKey())
                .hasMessageContaining("protected by a password");
        assertThatThrownBy(() -> file("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n"
                                + "-----END RSA PRIVATE KEY-----\n")
                        .privateKey())
                .hasMessageContaining("protected by a password");
        assertThatThrownBy(() -> file(block("EC PRIVATE KEY", new byte[] {0x30, 0x7f, 1}))
                        .privateKey())
                .hasMessageContaining("cannot be used");
        assertThatThrownBy(() -> file(block("CERTIFICATE", new byte[30])).certificates())
                .hasMessageContaining("damaged");
    }
}
