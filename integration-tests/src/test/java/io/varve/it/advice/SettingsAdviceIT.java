// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.sun.net.httpserver.HttpServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.it.advice.Operator.Advice;
import io.varve.proto.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for a node whose settings or surroundings are wrong. */
@Tag("release")
class SettingsAdviceIT extends OneNode {
    @Test
    @FollowsAdvice("UNREACHABLE_FROM_CLIENT")
    void shouldReachANodeOnceItsAdvertisedAddressIsCorrected() throws IOException {
        String listeners = "[{name: public, bind: \"%s\", advertised: \"%s\"}]";
        nodes.configure(1, "listeners", listeners.formatted(operator.bootstrap(), "127.0.0.1:" + Ports.run(1)));
        machines.start(1);

        operator.awaitProblem("UNREACHABLE_FROM_CLIENT", "advertised address", "--no-connection-check");
        operator.run("cluster health --no-connection-check");
        nodes.configure(1, "listeners", listeners.formatted(operator.bootstrap(), operator.bootstrap()));
        machines.restart(1);

        operator.awaitHealthy();
    }

    @Test
    @FollowsAdvice("UNSUPPORTED_COMPRESSION_TYPE")
    void shouldLoadTheCodecsFromAnotherTemporaryDirectory() throws IOException {
        String variable = "VARVE_JAVA_OPTS_NODE=-Djava.io.tmpdir=";
        machines.start(1, variable + Files.createFile(directory.resolve("file")));

        operator.awaitProblem("UNSUPPORTED_COMPRESSION_TYPE", "restart node 1", variable + "DIRECTORY");
        machines.restart(1, variable + Files.createDirectory(directory.resolve("tmp")));

        operator.run("topic create packed -c compression.type=zstd");
        operator.run("produce packed", "one\n");
        operator.awaitHealthy();
    }

    @Test
    @FollowsAdvice("OIDC_PROVIDER_UNAVAILABLE")
    void shouldFetchTheKeysWithoutARestartOnceTheProviderAnswers() throws Exception {
        int port = Ports.run(1);
        String issuer = "http://127.0.0.1:" + port;
        nodes.configure(1, "oidc", "{issuer: \"%s\", audience: varve}".formatted(issuer));
        machines.start(1);

        Advice advice = operator.awaitProblem("OIDC_PROVIDER_UNAVAILABLE", "make the provider reachable from node 1");
        assertThat(advice.message()).contains(issuer);
        HttpServer provider = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
        serve(
                provider,
                "/.well-known/openid-configuration",
                "{\"issuer\": \"%s\", \"jwks_uri\": \"%<s/keys\"}".formatted(issuer));
        serve(provider, "/keys", new JWKSet(new ECKeyGenerator(Curve.P_256).generate()).toString());
        provider.start();

        try {
            operator.awaitHealthy();
        } finally {
            provider.stop(0);
        }
    }

    private static void serve(HttpServer server, String path, String json) {
        server.createContext(path, exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(json.getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    /** The operator uses a listener without TLS, because the other one completes no handshake after the expiry. */
    @Test
    @FollowsAdvice("CERTIFICATE_PROBLEM")
    void shouldAcceptConnectionsAgainOnceAnExpiredCertificateIsRenewed() throws Exception {
        Path certs = Files.createDirectory(directory.resolve("certs"));
        Path installed = Files.createDirectory(directory.resolve("tls"));
        String secure = "127.0.0.1:" + Ports.run(1);
        X509Bundle authority = new CertificateBuilder()
                .subject("CN=authority")
                .notAfter(Instant.now().plus(Duration.ofDays(3_650)))
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        X509Bundle expiring = new CertificateBuilder()
                .subject("CN=node")
                .addSanIpAddress("127.0.0.1")
                .addSanUriName(URI.create("varve:node:1"))
                .notAfter(Instant.now().plusSeconds(40))
                .buildIssuedBy(authority);
        Path ca = Files.writeString(certs.resolve("ca.crt"), authority.getCertificatePEM());
        Files.writeString(certs.resolve("ca.key"), authority.getPrivateKeyPEM());
        Files.copy(ca, installed.resolve("ca.crt"));
        Files.writeString(installed.resolve("tls.crt"), expiring.getCertificatePEM());
        Files.writeString(installed.resolve("tls.key"), expiring.getPrivateKeyPEM());
        nodes.configure(1, "tls.directory", installed);
        nodes.configure(1, "listeners", "public=%s,secure=%s?tls=on".formatted(operator.bootstrap(), secure));
        machines.start(1);

        Advice advice = operator.awaitProblem("CERTIFICATE_PROBLEM", "tls.crt and tls.key", "tls.directory");
        assertThat(advice.message()).contains("expired on");
        operator.run(advice.command("cert node").replace("HOSTS", "127.0.0.1") + " --dir " + certs);
        for (String file : List.of("tls.crt", "tls.key")) {
            Files.copy(
                    certs.resolve("node-1").resolve(file),
                    installed.resolve(file),
                    StandardCopyOption.REPLACE_EXISTING);
        }

        operator.awaitHealthy();
        assertThat(new Operator(secure).run("cluster health --ca " + ca)).doesNotContain("CERTIFICATE_");
    }
}
