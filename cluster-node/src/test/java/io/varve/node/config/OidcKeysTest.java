// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static io.varve.node.config.ConfigReaderTest.MINIMAL;
import static io.varve.node.config.ConfigReaderTest.problems;
import static io.varve.node.config.ConfigReaderTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.oidc.OidcSettings;
import io.varve.broker.oidc.OidcSettings.GroupsRequirement;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OidcKeysTest {
    @Test
    void shouldHaveNoProviderByDefault() throws ConfigException {
        assertThat(read(MINIMAL).security().oidc()).isNull();
    }

    @Test
    void shouldNeedOnlyAnIssuerAndAnAudience() throws ConfigException {
        assertThat(oidc("{issuer: ' https://id.example/a/ ', audience: 'varve, api://kafka'}"))
                .isEqualTo(new OidcSettings(
                        "https://id.example/a/",
                        List.of("varve", "api://kafka"),
                        "sub",
                        "groups",
                        "oidc:",
                        null,
                        "",
                        null,
                        OidcSettings.Dialect.DEFAULT));
    }

    @Test
    void shouldReadEverySetting() throws ConfigException {
        assertThat(oidc("{issuer: 'http://localhost:8080', audience: [a, b], subject.claim: azp, groups.claim: '',"
                        + " principal.prefix: '', ca.file: /ca, console.client.id: c, console.client.secret.file: /s}"))
                .isEqualTo(new OidcSettings(
                        "http://localhost:8080",
                        List.of("a", "b"),
                        "azp",
                        "",
                        "",
                        Path.of("/ca"),
                        "c",
                        Path.of("/s"),
                        OidcSettings.Dialect.DEFAULT));
    }

    @Test
    void shouldReadTheSettingsForParticularProviders() throws ConfigException {
        assertThat(oidc("{issuer: 'https://i', audience: a, name.claim: upn, allow.untyped.tokens: true,"
                                + " allow.client.id.as.audience: true, backchannel.url: 'https://keycloak:8443/',"
                                + " console.scopes: 'openid, groups  offline_access', require.groups.claim: true}")
                        .dialect())
                .isEqualTo(new OidcSettings.Dialect(
                        "upn",
                        true,
                        true,
                        "https://keycloak:8443",
                        "openid groups offline_access",
                        GroupsRequirement.ALWAYS));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            issuer: 'https://id.example'                                            | oidc.audience must be set
            audience: a                                                             | oidc.issuer must be set
            audience: a, issuer: 'http://id.example'                                | must be an https URL
            audience: a, issuer: id.example                                         | must be an https URL
            audience: a, issuer: 'https://i/.well-known/openid-configuration'       | without /.well-known
            audience: a, issuer: 'https://i', principal.prefix: sso-                | with a final colon
            audience: a, issuer: 'https://i', principal.prefix: 'Role:'             | are reserved
            audience: a, issuer: 'https://i', console.client.secret.file: /s        | oidc.console.client.id must be set
            audience: a, issuer: 'https://i', group.claim: g                        | did you mean oidc.groups.claim
            audience: a, issuer: 'https://i', backchannel.url: 'http://keycloak'    | must be an https URL
            audience: a, issuer: 'https://i', backchannel.url: 'https://k/realms/a' | without a path
            audience: a, issuer: 'https://i', groups.claim: '', require.groups.claim: on | must name a claim
            audience: a, issuer: 'https://i', console.scopes: profile               | must include openid
            audience: a, issuer: 'https://i', console.client.id: a, allow.untyped.tokens: on | a client of its own
            """)
    void shouldNameWhatIsWrong(String settings, String problem) {
        assertThat(problems(MINIMAL + "oidc: {" + settings + "}\n"))
                .singleElement()
                .asString()
                .contains(problem);
    }

    private static OidcSettings oidc(String yaml) throws ConfigException {
        return read(MINIMAL + "oidc: " + yaml + "\n").security().oidc();
    }
}
