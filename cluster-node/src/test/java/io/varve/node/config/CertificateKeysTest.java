// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static io.varve.node.config.ConfigReaderTest.MINIMAL;
import static io.varve.node.config.ConfigReaderTest.problems;
import static io.varve.node.config.ConfigReaderTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.security.CertificatePrincipals;
import org.junit.jupiter.api.Test;

class CertificateKeysTest {
    @Test
    void shouldMapNamesWithTheConfiguredRules() throws ConfigException {
        CertificatePrincipals names = names("ssl.principal.mapping.rules: 'RULE:^CN=([^,]*),OU=Apps$/$1/L, DEFAULT'\n");

        assertThat(names.principal("CN=Billing,OU=Apps")).contains("User:billing");
        assertThat(names.principal("CN=oidc:jane,OU=Apps")).isEmpty();
        assertThat(names("")).isSameAs(CertificatePrincipals.SUBJECTS);
    }

    @Test
    void shouldRefuseAnInvalidPattern() {
        assertThat(problems(MINIMAL + "ssl.principal.mapping.rules: 'RULE:(/x/'\n")
                        .toString())
                .contains("ssl.principal.mapping.rules has the invalid regular expression");
    }

    private static CertificatePrincipals names(String yaml) throws ConfigException {
        return CertificateKeys.names(read(MINIMAL + yaml).security());
    }
}
