// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import io.varve.broker.fixture.BadToken;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.oidc.OidcSettings.Dialect;
import io.varve.broker.oidc.OidcSettings.GroupsRequirement;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings for particular providers, with imitations of their tokens. */
@Timeout(120)
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProviderDialectsTest {
    private static final String HOST = "127.0.0.1";

    @AutoClose
    private final TestIssuer issuer = new TestIssuer();

    ProviderDialectsTest() throws IOException {}

    /** @param words any of untyped, client, nameless, backchannel and groups */
    private static Dialect dialect(String words, String backchannel) {
        return new Dialect(
                words.contains("nameless") ? "" : Dialect.DEFAULT.nameClaim(),
                words.contains("untyped"),
                words.contains("client"),
                words.contains("backchannel") ? backchannel : "",
                Dialect.DEFAULT.consoleScopes(),
                words.contains("groups") ? GroupsRequirement.ALWAYS : Dialect.DEFAULT.requiresGroups());
    }

    private OidcSettings withClaims(String subject, String groups) {
        return new OidcSettings(
                issuer.url(),
                List.of("varve"),
                subject,
                groups,
                "oidc:",
                null,
                "console",
                null,
                OidcSettings.Dialect.DEFAULT);
    }

    private ParsedToken parsed(OidcSettings settings, String json) throws ParseException {
        JWTClaimsSet.Builder claims = issuer.claims("alice");
        JSONObjectUtils.parse("{" + json + "}").forEach(claims::claim);
        return new ParsedToken(settings, issuer.sign(issuer.header().type(JOSEObjectType.JWT), claims));
    }

    private VerifiedToken access(OidcSettings settings, String json) throws ParseException {
        return parsed(settings, "\"scp\":\"s\"," + json).asAccessToken(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"untyped", "client", "nameless", "backchannel", "untyped client nameless backchannel"})
    void shouldRefuseEveryBadTokenWithEachSetting(String words) throws IOException {
        try (TestIssuer own = new TestIssuer();
                TestIssuer other = new TestIssuer();
                var provider = new OidcProvider(
                        own.settings(dialect(words, own.url().replace(HOST, "localhost"))),
                        System::currentTimeMillis,
                        System::nanoTime)) {
            if (words.contains("untyped")) {
                own.accessType = JOSEObjectType.JWT;
            }
            assertThat(provider.verifyAccessToken(own.accessToken("alice"), HOST)
                            .join()
                            .subject())
                    .isEqualTo("alice");

            for (BadToken bad : BadToken.values()) {
                assertThatThrownBy(provider.verifyAccessToken(bad.of(own, other), HOST)::join, bad.name())
                        .hasMessageContaining(bad.why);
            }
            assertThat(other.requests).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Kubernetes              | untyped | "kubernetes.io":{"namespace":"shop"}
            Dex                     | untyped | "at_hash":"h"
            Dex for another client  | untyped | "at_hash":"h","azp":"app","aud":["varve","app"]
            Cognito                 | client  | "token_use":"access","client_id":"varve","aud":null
            """)
    void shouldAcceptAProvidersTokenOnlyWithTheSettingThatItsRefusalNames(String name, String needed, String json)
            throws ParseException {
        Dialect otherOne = dialect(needed.equals("client") ? "untyped" : "client", "");

        assertThat(parsed(issuer.settings(dialect(needed, "")), json)
                        .asAccessToken(0)
                        .subject())
                .isEqualTo("alice");
        for (Dialect without : List.of(Dialect.DEFAULT, otherOne)) {
            assertThatThrownBy(() -> parsed(issuer.settings(without), json).asAccessToken(0), name)
                    .hasMessageContaining("set oidc.allow." + needed);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            the console's                 | "aud":"varve-console","nonce":"n"
            the console's, renewed        | "aud":"varve-console"
            the console's, for both       | "aud":["varve","varve-console"],"azp":"varve-console","at_hash":"h"
            the console's, without azp    | "aud":["varve","varve-console"]
            Dex's for the console         | "azp":"varve-console","at_hash":"h"
            Dex's of a browser's login    | "at_hash":"h","c_hash":"h"
            Keycloak's ID token           | "typ":"ID"
            Keycloak's refresh token      | "typ":"Refresh"
            Cognito's ID token            | "token_use":"id"
            the same without an audience  | "token_use":"id","client_id":"varve","aud":null
            Cognito's of another client   | "token_use":"access","client_id":"payroll","aud":null
            Cognito's for another API     | "token_use":"access","client_id":"varve","aud":"payroll"
            Kubernetes' own               | "aud":"https://kubernetes.default.svc"
            """)
    void shouldRefuseIdTokensAndOtherAudiencesWithAllSettings(String name, String json) {
        OidcSettings settings = issuer.settings(dialect("untyped client", ""));

        assertThatThrownBy(() -> parsed(settings, json).asAccessToken(0), name)
                .isInstanceOf(OidcException.class)
                .hasMessageNotContaining("oidc.allow");
    }

    @Test
    void shouldRefuseTheConsolesRenewedIdTokenEvenIfItsClientIsAnAudience() {
        var settings = new OidcSettings(
                issuer.url(), List.of("varve"), "sub", "", "oidc:", null, "varve", null, dialect("untyped", ""));

        assertThatThrownBy(() -> parsed(settings, "").asAccessToken(0)).hasMessageContaining("not an access token");
    }

    @Test
    void shouldTellCognitosIdTokenFromItsAccessTokenInTheConsole() throws ParseException {
        String claims = "\"aud\":\"varve-console\",\"token_use\":";

        assertThat(parsed(issuer.settings(), claims + "\"id\"")
                        .asIdToken("n", true, 0)
                        .subject())
                .isEqualTo("alice");
        assertThatThrownBy(
                        () -> parsed(issuer.settings(), claims + "\"access\"").asIdToken("n", true, 0))
                .hasMessageContaining("not an ID token");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            uid,sub | "sub":"jane@acme.example","uid":"00u1" | "sub":"00u1"
            oid     | "sub":"for-the-api","oid":"00u1"       | "sub":"for-the-console","oid":"00u1"
            """)
    void shouldGiveAPersonOfOktaOrEntraOneNameInBothTokens(String claim, String ofAccess, String ofId)
            throws ParseException {
        OidcSettings settings = withClaims(claim, "");

        assertThat(List.of(
                        access(settings, ofAccess),
                        parsed(settings, "\"aud\":\"console\"," + ofId).asIdToken("n", true, 0)))
                .extracting(VerifiedToken::principal)
                .containsOnly("User:oidc:00u1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | groups       | "_claim_names":{"groups":"src1"}
            true  | groups       | "_claim_names":{"groups":"src1"},"groups":["some"]
            true  | groups       | "hasgroups":true
            true  | groups       | "hasgroups":"true"
            true  | roles        | "_claim_names":{"groups":"src1"}
            true  | teams        | "_claim_names":{"teams":"src1"},"teams":["some"]
            true  | access.roles | "_claim_names":{"access":"src1"}
            false | roles        | "_claim_names":{"groups":"src1"},"roles":["reader"]
            true  | groups       | "hasgroups":false
            false | groups       | "_claim_names":{"address":"src1","group":"src1"},"groups":[]
            false | groups       | "hasgroups":false,"groups":[]
            false | ''           | "_claim_names":{"groups":"src1"}
            """)
    void shouldNoticeThatGroupsWereLeftOut(boolean omits, String claim, String json) throws ParseException {
        assertThat(access(withClaims("sub", claim), json).omitsGroups()).isEqualTo(omits);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"group\":[\"staff\"]", "\"groups\":null"})
    void shouldRefuseATokenWithoutTheGroupsClaimOnlyIfItIsRequired(String json) throws ParseException {
        OidcSettings strict = issuer.settings(dialect("groups", ""));
        String ofConsole =
                json + ",\"nonce\":\"n\",\"azp\":\"%1$s\",\"aud\":\"%1$s\"".formatted(strict.consoleClientId());

        assertThat(access(issuer.settings(), json).groups()).isEmpty();
        assertThatThrownBy(() -> access(strict, json)).hasMessageContaining("lacks the claim groups");
        assertThatThrownBy(() -> parsed(strict, ofConsole).asIdToken("n", false, 0))
                .hasMessageContaining("lacks the claim groups");
        assertThat(access(strict, "\"groups\":[]").groups()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "preferred_username":"jane","email":"j@acme.example" | jane
            "email":"j@acme.example","name":"Jane"               | j@acme.example
            "name":"Zoë 李"                                      | Zoë 李
            "name":"a\\"\\n\\u001b\\u202eb"                      | a????b
            "preferred_username":"alice"                         | ''
            "preferred_username":7                               | ''
            """)
    void shouldTakeAPrintableName(String json, String name) throws ParseException {
        assertThat(access(issuer.settings(), json).displayName()).isEqualTo(name);
        assertThat(access(issuer.settings(dialect("nameless", "")), json).displayName())
                .isEmpty();
    }

    @Test
    void shouldShortenALongNameBetweenCharacters() throws ParseException {
        assertThat(access(issuer.settings(), "\"name\":\"x" + "𝒜".repeat(500) + "\"")
                        .displayName())
                .isEqualTo("x" + "𝒜".repeat(63));
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://id.example", "http://localhost:8080"})
    void shouldSendTheNodeThroughTheBackChannelAndBrowsersToTheIssuer(String published) {
        var dialect = dialect("backchannel", "http://localhost:8080");
        var settings = new OidcSettings("https://id.example/a", List.of("v"), "sub", "", "", null, "", null, dialect);
        Map<String, Object> document = Map.of(
                "issuer", settings.issuer(),
                "jwks_uri", published + "/a/keys",
                "authorization_endpoint", published + "/login",
                "token_endpoint", published + "/token",
                "revocation_endpoint", "https://id.example.net/revoke");

        assertThat(ProviderMetadata.location(settings)).hasToString("http://localhost:8080/a" + TestIssuer.DISCOVERY);
        assertThat(ProviderMetadata.of(settings, document))
                .isEqualTo(new ProviderMetadata(
                        URI.create("http://localhost:8080/a/keys"),
                        URI.create("https://id.example/login"),
                        URI.create("http://localhost:8080/token"),
                        URI.create("https://id.example.net/revoke")));
    }
}
