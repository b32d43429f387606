// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PrincipalNamesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            subject=C = DE, O = Acme, CN = billing       | CN=billing,O=Acme,C=DE
            Subject: C=DE, O=Acme, CN=billing            | CN=billing,O=Acme,C=DE
            C = DE, O = Acme, CN = billing               | CN=billing,O=Acme,C=DE
            subject= /C=DE/O=Acme/CN=billing             | CN=billing,O=Acme,C=DE
            subject=CN=billing,O=Acme,C=DE               | CN=billing,O=Acme,C=DE
            Owner: CN=billing, O=Acme, C=DE              | CN=billing,O=Acme,C=DE
            cn=billing,o=Acme                            | CN=billing,O=Acme
            subject=CN = billing                         | CN=billing
            O = "Acme, Inc.", CN = M\\C3\\BCller         | CN=Müller,O=Acme\\, Inc.
            /O=Acme, Inc./CN=M\\xC3\\xBCller             | CN=Müller,O=Acme\\, Inc.
            /CN=a/emailAddress=a@b                       | 1.2.840.113549.1.9.1=#1603614062,CN=a
            """)
    void shouldConvertAPrintedSubjectToTheNameOfItsCertificate(String printed, String name) {
        assertThat(PrincipalNames.problem(printed)).isPresent();
        assertThat(PrincipalNames.normalize(printed)).isEqualTo(name);
        assertThat(PrincipalNames.problem(name)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "billing",
                "*",
                "Jane Doe",
                "dG9rZW4=",
                "CN=*.example.com",
                "CN=a b,O=c\\, d",
                "CN=a+UID=b",
                "müller",
                "oidc:auth0|17",
                "sso:https://id.example/jane"
            })
    void shouldLeaveANameThatAClientCanHave(String name) {
        assertThat(PrincipalNames.problem(name)).isEmpty();
        assertThat(PrincipalNames.normalize(name)).isEqualTo(name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "app-*",
                "CN=*,O=Acme",
                "Group:admins",
                "billing ",
                "Role:ops",
                "oidc:",
                "oidc: jane",
                "oidc:app-*",
                "a\nb",
                ""
            })
    void shouldFindANameThatNoClientHas(String name) {
        assertThat(PrincipalNames.problem(name)).isPresent();
    }

    @Test
    void shouldRefuseToGuessTheOrderOrTheEncodingOfAttributes() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PrincipalNames.normalize("O=Acme, CN=billing"))
                .withMessageContainingAll("CN=billing,O=Acme if OpenSSL", "O=Acme,CN=billing otherwise");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PrincipalNames.normalize("/SN=Doe/CN=jane"))
                .withMessageContainingAll("attribute SN", "varve user whoami");
    }
}
