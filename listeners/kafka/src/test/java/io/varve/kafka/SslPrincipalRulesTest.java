// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.varve.broker.security.CertificatePrincipals;
import io.varve.kafka.security.SslPrincipalRules;
import java.io.IOException;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SslPrincipalRulesTest {
    private static final String RULES = "RULE:^CN=(.*?),OU=Apps$/$1/L, RULE:^CN=(.*?),O=(.*)$/$1@$2/U, DEFAULT";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"CN=Billing,OU=Apps|billing", "CN=ann,O=Acme|ANN@ACME", "CN=ann|CN=ann"})
    void shouldNameACertificateAsKafkaDoes(String subject, String name) throws IOException {
        assertThat(SslPrincipalMapper.fromRules(RULES).getName(subject)).isEqualTo(name);
        assertThat(names(RULES).principal(subject)).contains("User:" + name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CN=OWNER", "CN=ANONYMOUS", "CN=oidc:jane", "CN=*", "CN=", "O=Acme"})
    void shouldGiveNoPrincipalForAReservedNameOrWithoutARule(String subject) {
        assertThat(names("RULE:^CN=(.*)$/$1/").principal(subject)).isEmpty();
    }

    @Test
    void shouldNameAnInvalidPattern() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> names("RULE:(/x/"))
                .withMessageContaining("invalid regular expression (");
    }

    private static CertificatePrincipals names(String rules) {
        return new CertificatePrincipals(new SslPrincipalRules(rules)::name, "oidc:");
    }
}
