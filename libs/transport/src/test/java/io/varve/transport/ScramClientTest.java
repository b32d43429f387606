// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScramClientTest {

    private static final String NONCE = "rOprNGfwEbeRWgbNEkqO";
    private static final String BOTH = "r=" + NONCE + "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private static final String SALT = ",s=W22ZaJ0SNY7soEsUEjb6gQ==";

    private final ScramClient scram = new ScramClient("user", NONCE);

    @Test
    void shouldHoldTheConversationOfRfc7677() {
        assertThat(scram.firstMessage()).isEqualTo("n,,n=user,r=" + NONCE);
        assertThat(scram.finalMessage("SCRAM-SHA-256", BOTH + SALT + ",i=4096", "pencil"))
                .isEqualTo("c=biws," + BOTH + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
        assertThat(scram.isProof("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=".getBytes(UTF_8)))
                .isTrue();
        assertThat(scram.isProof("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=".getBytes(UTF_8)))
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {BOTH + SALT + ",i=1", BOTH + SALT + ",i=999999999", "r=other" + SALT + ",i=4096", ""})
    void shouldProveNothingToWhoeverAsksInAnotherWay(String challenge) {
        assertThatThrownBy(() -> scram.finalMessage("SCRAM-SHA-256", challenge, "pencil"))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
