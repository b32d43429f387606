// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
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
