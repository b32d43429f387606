// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.varve.broker.fixture.BadToken;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.oidc.OidcException.Kind;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The check of tokens and the cache of keys, against a provider on loopback. */
@Timeout(120)
@Tag("slow")
class OidcProviderTest {
    private static final String HOST = "127.0.0.1";

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicLong clockAhead = new AtomicLong();

    @AutoClose
    private final TestIssuer issuer = new TestIssuer();

    @AutoClose
    private final TestIssuer other = new TestIssuer();

    @AutoClose
    private OidcProvider provider;

    OidcProviderTest() throws IOException {
        use(issuer.settings());
    }

    @ParameterizedTest
    @EnumSource
    void shouldRefuseABadTokenAndContactNoOtherServer(BadToken bad) {
        String token = bad.of(issuer, other);

        OidcException refusal = refusal(token);

        assertThat(refusal.why()).contains(bad.why).doesNotContain(token);
        assertThat(refusal.kind()).isEqualTo(bad == BadToken.EXPIRED ? Kind.EXPIRED : Kind.INVALID);
        assertThat(other.requests).isEmpty();
    }

    /** Every token names the right audience, so only its type can refuse it. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Keycloak access         | true  | JWT        | "typ":"Bearer","azp":"app","aud":["account","varve"],"nonce":"n"
            Keycloak ID             | false | JWT        | "typ":"ID","azp":"varve","scope":"openid"
            Keycloak refresh        | false | JWT        | "typ":"Refresh","azp":"app","scope":"openid"
            Entra ID v2 application | true  | JWT        | "azp":"varve","azpacr":"1","roles":["r"],"ver":"2.0"
            Entra ID v1 application | true  | JWT        | "appid":"app","appidacr":"1","ver":"1.0"
            Entra ID user           | true  | JWT        | "azp":"app","scp":"access","ver":"2.0"
            Entra ID ID             | false | JWT        | "tid":"t","oid":"o","roles":["r"],"ver":"2.0"
            Okta access             | true  |            | "cid":"app","scp":["read"],"jti":"AT.1"
            Okta ID                 | false |            | "amr":["pwd"],"idp":"i","at_hash":"h","jti":"ID.1"
            oidc-provider access    | true  | at+jwt     | "client_id":"app"
            oidc-provider ID        | false |            | "sid":"s"
            RFC 9068 in full        | true  | application/AT+JWT | "client_id":"app"
            for another party       | true  | JWT        | "azp":"app"
            ID with azp             | false | JWT        | "azp":"app","aud":["app","varve"]
            ID with a client id     | false | JWT        | "client_id":"varve","at_hash":"h"
            logout                  | false | logout+jwt | "scope":"openid"
            bound to a key          | false | at+jwt     | "cnf":{"jkt":"k"}
            """)
    void shouldAcceptOnlyAccessTokens(String name, boolean isAccepted, String type, String json) throws Exception {
        String token = issuer.sign(issuer.header().type(type == null ? null : new JOSEObjectType(type)), claims(json));

        if (isAccepted) {
            assertThat(verify(token).principal()).as(name).isEqualTo("User:oidc:alice");
        } else {
            assertThat(refusal(token).why()).as(name).containsAnyOf("not an access token", "bound to a key");
        }
    }

    @Test
    void shouldVerifyRsaKeysWithTheirOwnAlgorithmOnly() throws Exception {
        JWK key = new RSAKeyGenerator(2048)
                .keyID("rsa")
                .algorithm(JWSAlgorithm.RS256)
                .generate();
        issuer.keys.add(0, key);
        var pss = new JWSHeader.Builder(JWSAlgorithm.PS256).keyID("rsa").type(new JOSEObjectType("at+jwt"));

        assertThat(verify(issuer.accessToken("alice")).subject()).isEqualTo("alice");
        assertThat(refusal(issuer.sign(pss, issuer.claims("alice"))).why()).contains("algorithm does not match");
    }

    @Test
    void shouldNotVerifyWithAKeyForEncryption() {
        String token = issuer.accessToken("alice");
        issuer.keys.set(
                0,
                new ECKey.Builder((ECKey) issuer.keys.get(0))
                        .keyUse(KeyUse.ENCRYPTION)
                        .build());

        assertThat(refusal(token).why()).contains("not signed by a key of the provider");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            groups                  | "groups":["a","b","a"]                    | a b
            groups                  | "groups":"a"                              | a
            realm_access.roles      | "realm_access":{"roles":["a"]}            | a
            access.my.app.roles     | "access":{"my.app":{"roles":["a"]}}       | a
            https://acme.io/groups  | "https://acme.io/groups":["a"]            | a
            """)
    void shouldReadTheGroupsFromTheConfiguredClaim(String claim, String json, String groups) throws Exception {
        use(new OidcSettings(
                issuer.url(), List.of("varve"), "sub", claim, "oidc:", null, "", null, OidcSettings.Dialect.DEFAULT));

        assertThat(verify(issuer.sign(issuer.header(), claims(json))).groups()).isEqualTo(Set.of(groups.split(" ")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"OWNER", "ANONYMOUS", "*", "", " alice", "ali\nce"})
    void shouldRefuseReservedAndUnprintableNamesWithoutAPrefix(String subject) throws IOException {
        use(new OidcSettings(
                issuer.url(), List.of("varve"), "sub", "", "", null, "", null, OidcSettings.Dialect.DEFAULT));

        assertThat(refusal(issuer.accessToken(subject)).kind()).isEqualTo(Kind.INVALID);
        assertThat(verify(issuer.accessToken("alice")).principal()).isEqualTo("User:alice");
    }

    @Test
    void shouldAcceptAnIdTokenOnlyWithItsNonceAndClient() throws Exception {
        String token = issuer.idToken("alice", "n1", "admins");
        String ofAnother = issuer.sign(issuer.header().type(null), claims("\"nonce\":\"n1\""));

        assertThat(provider.verifyIdToken(token, "n1", HOST).join().groups()).containsExactly("admins");
        assertThat(refusal(provider.verifyIdToken(token, "n2", HOST)).why()).contains("nonce");
        assertThat(refusal(provider.verifyIdToken(ofAnother, "n1", HOST)).why()).contains("audience");
        assertThat(refusal(provider.verifyIdToken(issuer.accessToken("alice"), "n1", HOST))
                        .why())
                .contains("not an ID token");
        assertThat(refusal(token).why()).contains("not an access token");
    }

    @Test
    void shouldAnswerForAKnownTokenAtOnceUntilItExpires() {
        String token = issuer.accessToken("alice");
        verify(token);
        assertThat(provider.verifyAccessToken(token, HOST)).isCompleted();

        clockAhead.set(Duration.ofHours(1).toMillis());
        assertThat(refusal(token).kind()).isEqualTo(Kind.EXPIRED);
    }

    @Test
    void shouldFetchANewKeyAndDropAWithdrawnOne() {
        String old = issuer.accessToken("alice");
        verify(old);
        issuer.rotate();
        pass(KeyCache.FETCH_GAP);
        verify(issuer.accessToken("bob"));
        verify(old);

        issuer.keys.remove(1);
        pass(KeyCache.REFRESH);
        provider.refreshIfDue();
        await().until(() -> !provider.verifyAccessToken(old, "other").isDone());
        assertThat(refusal(old).why()).contains("not signed by a key of the provider");
    }

    @Test
    void shouldShareOneFetchAmongUnknownKeysAndBoundThoseThatWait() {
        String known = issuer.accessToken("alice");
        String forged = other.sign(other.header(), issuer.claims("mallory"));
        provider.metadata().join();
        CompletableFuture<Void> gate = new CompletableFuture<>();
        issuer.serve(TestIssuer.DISCOVERY, exchange -> {
            gate.join();
            TestIssuer.respond(exchange, 200, JSONObjectUtils.toJSONString(issuer.metadata));
        });
        List<CompletableFuture<VerifiedToken>> waiting = IntStream.range(0, OidcProvider.CHECKS_OF_AN_ADDRESS_MAX)
                .mapToObj(i -> provider.verifyAccessToken(forged, "10.0.0.1"))
                .toList();
        try {
            assertThat(provider.hasRoom("10.0.0.1")).isFalse();
            assertThat(refusal(provider.verifyAccessToken(forged, "10.0.0.1")).kind())
                    .isEqualTo(Kind.BUSY);
            assertThat(verify(known).subject()).isEqualTo("alice");
        } finally {
            gate.complete(null);
        }

        assertThat(waiting).allMatch(check -> refusal(check).kind() == Kind.INVALID);
        assertThat(Collections.frequency(issuer.requests, TestIssuer.KEYS)).isBetween(2, 3);
        assertThat(provider.hasRoom("10.0.0.1")).isTrue();
    }

    @Test
    void shouldKeepItsKeysForALimitedTimeWhileTheProviderIsDown() {
        String token = issuer.accessToken("alice");
        verify(token);
        issuer.setDown(true);
        pass(KeyCache.REFRESH);
        provider.refreshIfDue();
        await().until(() -> provider.problem().contains("503"));
        assertThat(verify(issuer.accessToken("bob")).subject()).isEqualTo("bob");

        pass(KeyCache.LIFETIME);
        assertThat(refusal(token).kind()).isEqualTo(Kind.UNAVAILABLE);

        issuer.setDown(false);
        pass(KeyCache.RETRY);
        provider.refreshIfDue();
        await().until(() -> provider.problem().isEmpty());
        verify(token);
    }

    @Test
    void shouldFollowNoRedirect() {
        issuer.serve(TestIssuer.KEYS, exchange -> {
            exchange.getResponseHeaders().set("Location", other.url() + TestIssuer.KEYS);
            TestIssuer.respond(exchange, 302, "");
        });

        assertThat(refusal(issuer.accessToken("alice")).why()).contains("redirects are not followed");
        assertThat(other.requests).isEmpty();
    }

    @Test
    void shouldRefuseAnOversizedResponse() {
        issuer.metadata.put("padding", "x".repeat(ProviderHttp.RESPONSE_BYTES_MAX));

        assertThat(refusal(issuer.accessToken("alice")).why()).contains("more than 256 KiB");
    }

    @ParameterizedTest
    @CsvSource({
        "https://id.example, https://id.example/, https://id.example/keys, final slash",
        "https://id.example, https://id.example, http://id.example/keys, only over https",
        "https://id.example, https://id.example, http://127.0.0.1/keys, only over https",
        "http://localhost, http://localhost, http://127.0.0.1.example/keys, only over https",
        "http://localhost, http://localhost, file:///keys, only over https"
    })
    void shouldRefuseMetadataOfAnotherIssuerOrWithInsecureKeys(String set, String shown, String keys, String why) {
        var settings = new OidcSettings(
                set, List.of("varve"), "sub", "", "oidc:", null, "", null, OidcSettings.Dialect.DEFAULT);

        assertThatThrownBy(() -> ProviderMetadata.of(settings, Map.of("issuer", shown, "jwks_uri", keys)))
                .hasMessageContaining(why);
    }

    @Test
    void shouldTrustAPrivateCaOnlyWhenItIsConfigured(@TempDir Path directory) throws Exception {
        X509Bundle ca = new CertificateBuilder()
                .subject("CN=ca")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        X509Bundle server =
                new CertificateBuilder().subject("CN=id").addSanIpAddress(HOST).buildIssuedBy(ca);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(server.toKeyManagerFactory().getKeyManagers(), null, null);
        Path caFile = Files.writeString(directory.resolve("ca.crt"), ca.getCertificatePEM());

        try (TestIssuer secure = TestIssuer.overTls(tls)) {
            use(secure.settings());
            assertThat(refusal(secure.accessToken("alice")).why()).contains("oidc.ca.file");
            use(new OidcSettings(
                    secure.url(),
                    List.of("varve"),
                    "sub",
                    "",
                    "oidc:",
                    caFile,
                    "",
                    null,
                    OidcSettings.Dialect.DEFAULT));
            assertThat(verify(secure.accessToken("alice")).subject()).isEqualTo("alice");
        }
    }

    @Test
    void shouldPostAFormAndReturnAnErrorResponse() {
        List<String> seen = Collections.synchronizedList(new ArrayList<>());
        issuer.serve(TestIssuer.TOKEN, exchange -> {
            seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
            seen.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            TestIssuer.respond(exchange, 400, "{\"error\":\"invalid_grant\"}");
        });
        URI endpoint = provider.metadata().join().tokenEndpoint();

        assertThat(provider.postForm(endpoint, Map.of("code", "a&b"), "Basic eA==")
                        .join())
                .isEqualTo(new OidcProvider.Response(400, Map.of("error", "invalid_grant")));
        assertThat(seen).containsExactly("Basic eA==", "code=a%26b");
    }

    @Test
    void shouldForgetTheLongestUnusedTokensBeyondItsMemory() {
        AcceptedTokens cache = new AcceptedTokens();
        var entry = new AcceptedTokens.Entry(new VerifiedToken("User:a", "a", Set.of("g"), 1), issuer.keys.get(0));
        int fitting = (int) (AcceptedTokens.BYTES_MAX / entry.bytes());

        IntStream.rangeClosed(0, fitting).forEach(i -> cache.add("hash" + i, entry));

        assertThat(cache.find("hash0")).isNull();
        assertThat(cache.find("hash1")).isEqualTo(entry);
    }

    private void use(OidcSettings settings) throws IOException {
        if (provider != null) {
            provider.close();
        }
        provider = new OidcProvider(settings, () -> System.currentTimeMillis() + clockAhead.get(), nanos::get);
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private JWTClaimsSet.Builder claims(String json) throws Exception {
        JWTClaimsSet.Builder claims = issuer.claims("alice");
        JSONObjectUtils.parse("{" + json + "}").forEach(claims::claim);
        return claims;
    }

    private VerifiedToken verify(String token) {
        return provider.verifyAccessToken(token, HOST).join();
    }

    private OidcException refusal(String token) {
        return refusal(provider.verifyAccessToken(token, HOST));
    }

    private static OidcException refusal(CompletableFuture<VerifiedToken> check) {
        Throwable failure = check.handle((token, thrown) -> thrown).join();
        assertThat(failure).as("the refusal").isNotNull();
        return OidcException.of(failure);
    }
}
