// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.NodeCertificate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CertStatusTest {

    /** @param text the value of peer.tls, the issuer and the trusted CAs, separated by spaces */
    private static NodeCertificate node(int id, String text) {
        List<String> words = List.of(text.split(" ", -1));
        return NodeCertificate.newBuilder()
                .setNodeId(id)
                .setPeerTls(words.get(0))
                .setIssuer(words.get(1))
                .addAllTrusted(words.subList(2, words.size()))
                .build();
    }

    @ParameterizedTest
    @CsvSource({
        "mixed A A, plain A A, safe to restart with peer.tls: mixed",
        "mixed A A, strict A A, safe to restart with peer.tls: strict",
        "strict A A B, strict A A, not in the ca.crt of node 2",
        "plain A A, plain B B, not safe",
        "strict A A B, strict A A B, safe to issue certificates with it",
        "strict B A B, strict A A B, keep both",
        "strict B B, strict B B, from one CA"
    })
    void shouldSayWhichStepIsSafe(String first, String second, String step) {
        assertThat(CertStatus.nextStep(List.of(node(1, first), node(2, second))))
                .contains(step);
    }

    @ParameterizedTest
    @CsvSource({"strict A A, create the next CA", "strict A A B, safe to issue certificates with it"})
    void shouldGuideTheReplacementOfAnExpiringCa(String state, String step) {
        var node = node(1, state).toBuilder().setProblem("the CA expires");

        assertThat(CertStatus.nextStep(List.of(node.build()))).contains("not safe");
        assertThat(CertStatus.nextStep(List.of(node.setCaExpiring(true).build())))
                .contains(step);
    }

    @ParameterizedTest
    @CsvSource({"2030-01-01T18:30:00Z, 2030-01-01T18:30:00Z", "2030-12-31T18:30:00Z, 2030-12-31"})
    void shouldShowTheTimeOfAnExpiryThatIsNear(Instant end, String shown) {
        assertThat(CertStatus.until(end, Instant.parse("2030-01-01T00:00:00Z"))).isEqualTo(shown);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a1b", "serial=0A1B", "0a:1B", " 0xA1B "})
    void shouldReadASerialNumberAsAnyToolPrintsIt(String text) {
        assertThat(CertRevoke.serial(text)).isEqualTo("a1b");
    }
}
