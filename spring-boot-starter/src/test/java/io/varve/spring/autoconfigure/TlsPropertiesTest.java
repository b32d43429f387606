// SPDX-License-Identifier: Apache-2.0
package io.varve.spring.autoconfigure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.client.VarveClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The application's files are in a jar. One self-signed certificate serves the client and a socket that requires mTLS. */
@Tag("slow")
class TlsPropertiesTest {
    private static final String PASSWORD = "secret";

    @TempDir
    private static Path directory;

    private static KeyStore store;

    @BeforeAll
    static void packageTheFiles() throws Exception {
        Path file = directory.resolve("shop.p12");
        String options =
                "-genkeypair -alias shop -keyalg EC -dname CN=shop -ext san=ip:127.0.0.1 -storepass " + PASSWORD;
        List<String> keytool = Stream.of(
                        List.of(System.getProperty("java.home") + "/bin/keytool", "-keystore", file.toString()),
                        List.of(options.split(" ", -1)))
                .flatMap(List::stream)
                .toList();
        assertThat(new ProcessBuilder(keytool).start().waitFor()).isZero();
        store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
        try (var jar = new JarOutputStream(Files.newOutputStream(directory.resolve("shop.jar")))) {
            add(jar, "shop.p12", Files.readAllBytes(file));
            add(jar, "shop.crt", pem("CERTIFICATE", store.getCertificate("shop").getEncoded()));
            add(
                    jar,
                    "shop.key",
                    pem(
                            "PRIVATE KEY",
                            store.getKey("shop", PASSWORD.toCharArray()).getEncoded()));
            add(jar, "password", PASSWORD.getBytes(UTF_8));
        }
    }

    private static void add(JarOutputStream jar, String name, byte[] bytes) throws IOException {
        jar.putNextEntry(new JarEntry(name));
        jar.write(bytes);
    }

    private static byte[] pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder().encodeToString(der);
        return ("-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n").getBytes(UTF_8);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "varve.tls.ca=classpath:shop.crt varve.tls.certificate=shop.crt varve.tls.key=classpath:/shop.key"
                        + " varve.login.user=shop varve.login.password-file=classpath:password",
                "varve.tls.bundle=shop spring.ssl.bundle.jks.shop.keystore.location=classpath:shop.p12"
                        + " spring.ssl.bundle.jks.shop.keystore.password=secret"
                        + " spring.ssl.bundle.jks.shop.truststore.location=classpath:shop.p12"
                        + " spring.ssl.bundle.jks.shop.truststore.password=secret"
            })
    void shouldCompleteAHandshakeWith(String properties) throws IOException {
        var sockets = SslBundle.of(SslStoreBundle.of(store, PASSWORD, store), SslBundleKey.of(PASSWORD))
                .createSslContext()
                .getServerSocketFactory();
        URL[] jar = {directory.resolve("shop.jar").toUri().toURL()};
        try (var server = (SSLServerSocket) sockets.createServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
                var loader = new URLClassLoader(jar, getClass().getClassLoader())) {
            server.setNeedClientAuth(true);
            server.setSoTimeout(1_000);
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, VarveAutoConfiguration.class))
                    .withClassLoader(loader)
                    .withPropertyValues(properties.split(" ", -1))
                    .withPropertyValues(
                            "varve.bootstrap=127.0.0.1:" + server.getLocalPort(),
                            "varve.request-timeout=1s",
                            "varve.fail-fast=false")
                    .run(context -> {
                        assertThat(context).hasNotFailed();
                        await().atMost(Duration.ofSeconds(60))
                                .ignoreExceptionsInstanceOf(IOException.class)
                                .until(() -> nextCaller(server, context.getBean(VarveClient.class)), "CN=shop"::equals);
                    });
        }
    }

    private static String nextCaller(SSLServerSocket server, VarveClient client) throws IOException {
        var unused = client.admin().listTopics();
        try (var socket = (SSLSocket) server.accept()) {
            socket.setHandshakeApplicationProtocolSelector((ignored, offered) -> "h2");
            socket.startHandshake();
            return socket.getSession().getPeerPrincipal().getName();
        }
    }
}
