// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.varve.client.Tls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands that the hints print for keys and certificates in other formats. */
@Tag("slow")
class KeyConversionTest {
    private static final String PASSWORD = "secret12";

    @TempDir
    private Path parent = Path.of("");

    private Path directory = Path.of("");

    @BeforeEach
    void issueCertificate() throws Exception {
        directory = Files.createDirectory(parent.resolve("Ann's keys"));
        assumeTrue(exitCode("command -v openssl") == 0, "openssl is not installed");
        assertThat(CommandRun.of("cert", "ca", "--dir", directory.toString()).exitCode())
                .isZero();
        assertThat(issueClient().exitCode()).isZero();
        shell("cp \"$(find . -name tls.key)\" \"$(find . -name tls.crt)\" .");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkcs8 -topk8", "ec -aes256"})
    void shouldDecryptAKeyByItsHint(String encryption) throws Exception {
        shell("openssl " + encryption + " -in tls.key -out locked -passout pass:" + PASSWORD);
        follow(refusal("ca.crt", "tls.crt", "locked"));
        assertThat(tls("ca.crt", "tls.crt", "locked.plain")).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkey", "pkcs8 -topk8"})
    void shouldConvertDerByItsHints(String keyForm) throws Exception {
        shell("openssl x509 -in tls.crt -outform DER -out cert");
        shell("openssl " + keyForm + " -in tls.key -outform DER -out key"
                + (keyForm.equals("pkey") ? "" : " -passout pass:" + PASSWORD));

        follow(refusal("ca.crt", "cert", "tls.key"));
        follow(refusal("ca.crt", "cert.crt", "key"));

        assertThat(tls("ca.crt", "cert.crt", "key.key")).isPresent();
    }

    @Test
    void shouldConvertAPkcs12StoreByItsHints() throws Exception {
        exportStore();
        follow(refusal("ca.crt", "store", "tls.key"));
        follow(refusal("ca.crt", "store.crt", "store"));
        assertThat(tls("ca.crt", "store.crt", "store.key")).isPresent();
    }

    @Test
    void shouldConvertAJavaTrustStoreByItsHint() throws Exception {
        shell("keytool -importcert -noprompt -file ca.crt -keystore trust -storetype JKS -storepass " + PASSWORD);
        follow(refusal("trust", "tls.crt", "tls.key"));
        assertThat(tls("trust.crt", "tls.crt", "tls.key")).isPresent();
    }

    @Test
    void shouldDecryptTheKeyOfACaByItsHint() throws Exception {
        shell("openssl pkcs8 -topk8 -in ca.key -out locked -passout pass:" + PASSWORD + " && mv locked ca.key");
        CommandRun refused = CommandRun.of("cert", "client", "other", "--dir", directory.toString());
        assertThat(refused.err()).contains("protected by a password");
        follow(refused.err().strip());
        assertThat(CommandRun.of("cert", "client", "other", "--dir", directory.toString())
                        .exitCode())
                .isZero();
    }

    private CommandRun issueClient() {
        return CommandRun.of("cert", "client", "billing", "--dir", directory.toString());
    }

    private void exportStore() throws Exception {
        shell("openssl pkcs12 -export -in tls.crt -inkey tls.key -certfile ca.crt -out store -passout pass:"
                + PASSWORD);
    }

    private Optional<Tls> tls(String ca, String certificate, String key) {
        return ConnectionOptions.tls(
                Optional.of(directory.resolve(ca)),
                Optional.of(directory.resolve(certificate)),
                Optional.of(directory.resolve(key)));
    }

    private String refusal(String ca, String certificate, String key) {
        return catchThrowableOfType(CommandFailure.class, () -> tls(ca, certificate, key))
                .hint();
    }

    /** Options answer the prompts for the password, which a test has no terminal for. */
    private void follow(String hint) throws Exception {
        shell(hint.substring(hint.lastIndexOf(": ") + 2)
                .replaceAll("openssl \\w+", "$0 -passin pass:" + PASSWORD)
                .replace(
                        "-importkeystore",
                        "-importkeystore -srcstorepass " + PASSWORD + " -deststorepass " + PASSWORD));
    }

    private void shell(String command) throws Exception {
        int exitCode = exitCode(command);
        assertThat(exitCode)
                .as("%s: %s", command, Files.readString(parent.resolve("output")))
                .isZero();
    }

    private int exitCode(String command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(parent.resolve("output").toFile());
        builder.environment()
                .merge("PATH", System.getProperty("java.home") + "/bin", (path, java) -> java + ":" + path);
        Process process = builder.start();
        process.getOutputStream().close();
        return process.waitFor();
    }
}
