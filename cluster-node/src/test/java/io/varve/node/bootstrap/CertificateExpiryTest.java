// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.node.config.NodeConfig;
import io.varve.node.health.NodeHealth;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateExpiryTest {
    private static final Instant ISSUED = Instant.parse("2030-01-01T00:00:00Z");

    @ParameterizedTest
    @CsvSource({"P365D, P30D", "P90D, P18D", "P10D, P2D", "PT1H, PT12M"})
    void shouldWarnForThirtyDaysOrTheLastFifthOfAShortLifetime(Duration lifetime, Duration ahead) throws Exception {
        Instant end = ISSUED.plus(lifetime);
        List<X509Certificate> chain = List.of(certificate(ISSUED, end));
        assertThat(CertificateStep.nearExpiry(chain, ISSUED)).isEmpty();
        assertThat(CertificateStep.nearExpiry(chain, end.minus(ahead).minusSeconds(1)))
                .isEmpty();
        assertThat(CertificateStep.nearExpiry(chain, end.minus(ahead))).contains(end);
        assertThat(CertificateStep.nearExpiry(chain, end.plusSeconds(1))).contains(end);
    }

    @Test
    void shouldWarnOfAnExpiringIntermediateBehindAFreshShortLivedCertificate() throws Exception {
        Instant end = ISSUED.plus(Duration.ofDays(20));
        List<X509Certificate> chain = List.of(
                certificate(ISSUED, ISSUED.plus(Duration.ofDays(1))),
                certificate(end.minus(Duration.ofDays(365)), end));
        assertThat(CertificateStep.nearExpiry(chain, ISSUED)).contains(end);
    }

    @Test
    void shouldReportAnExpiringCaBehindAFreshCertificate(@TempDir Path directory) throws Exception {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        Instant end = now.plus(Duration.ofDays(10));
        var builder = new CertificateBuilder().notBefore(now.minus(Duration.ofDays(300)));
        X509Bundle ca = builder.copy()
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .notAfter(end)
                .buildSelfSigned();
        X509Bundle own = builder.subject("CN=node")
                .addSanDnsName("devices.example.org")
                .notAfter(now.plus(Duration.ofDays(365)))
                .buildIssuedBy(ca);
        Files.writeString(directory.resolve("ca.crt"), ca.getCertificatePEM());
        Files.writeString(directory.resolve("tls.crt"), own.getCertificatePEM());
        Files.writeString(directory.resolve("tls.key"), own.getPrivateKeyPEM());
        NodeConfig config = TestNode.config(
                directory,
                "tls.directory: " + directory,
                "listeners: [{name: public, bind: '127.0.0.1:0'}, {name: second, tls: on, protocol: mqtt, bind: '127.0.0.1:8883'}]");
        var step = new CertificateStep(config, new NodeHealth(), TaskWatch.NONE);
        try {
            step.start();

            assertThat(step.describe().getProblem()).contains("the CA of the node's certificate expires on " + end);
            assertThat(step.describe().getCaExpiring()).isTrue();
            assertThat(step.isExpiring()).isTrue();
            assertThat(step.secondsLeft()).isBetween(9 * 86_400.0, 10 * 86_400.0);
        } finally {
            step.stop();
        }
    }

    private static X509Certificate certificate(Instant from, Instant until) throws Exception {
        return new CertificateBuilder()
                .subject("CN=test")
                .setIsCertificateAuthority(true)
                .notBefore(from)
                .notAfter(until)
                .buildSelfSigned()
                .getCertificate();
    }
}
