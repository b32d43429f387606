// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestIssuer;
import io.varve.broker.fixture.TestSecurity;
import io.varve.broker.oidc.OidcProvider;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.CertificatePrincipals;
import io.varve.broker.security.Passwords;
import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConsoleSignOnTest {
    private final TestBroker node = new TestBroker();
    private final TestIssuer issuer = new TestIssuer();
    private final OidcProvider provider =
            new OidcProvider(issuer.settings(), System::currentTimeMillis, System::nanoTime);
    private final Passwords passwords =
            new Passwords(() -> node.image.get().security(), new AuditLog(node.security.audit::add), System::nanoTime);
    private final Authentication authentication = new Authentication(
            passwords,
            chain -> "",
            node.security.ownerFile,
            node.security.control,
            provider,
            CertificatePrincipals.SUBJECTS);
    private volatile long nanos;
    private final ConsoleSignOn signOn = new ConsoleSignOn(
            "public", authentication, Objects.requireNonNull(authentication.singleSignOn()), () -> nanos);
    private volatile String idToken = "";
    private volatile String form = "";

    ConsoleSignOnTest() throws IOException {
        issuer.serve(TestIssuer.TOKEN, exchange -> {
            form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            TestIssuer.respond(exchange, 200, "{\"id_token\":\"" + idToken + "\",\"refresh_token\":\"r1\"}");
        });
    }

    @AfterEach
    void stop() {
        provider.close();
        issuer.close();
        passwords.close();
        node.close();
    }

    private static ConsoleVisitor browser(ConsoleSignOn.Step last) {
        String key = last.json().get("key");
        return new ConsoleVisitor(
                TestSecurity.ORIGIN,
                true,
                "log-1:7180",
                last.setCookie().split(";", -1)[0],
                key == null ? null : "Session " + key);
    }

    private static String field(String query, String name) {
        return query.replaceFirst("^(?:.*[?&])?" + name + "=([^&]*).*", "$1");
    }

    private static String parameter(ConsoleSignOn.Step started, String name) {
        return field(started.json().getOrDefault("url", ""), name);
    }

    private ConsoleSignOn.Step start() {
        ConsoleSignOn.Step started = signOn.start(browser(new ConsoleSignOn.Step(Map.of(), "")), false)
                .join();
        idToken = issuer.idToken("ann", parameter(started, "nonce"));
        return started;
    }

    private ConsoleSignOn.Step finish(ConsoleSignOn.Step started) {
        return signOn.finish(browser(started), parameter(started, "state"), "c1")
                .join();
    }

    private String principal(ConsoleSignOn.Step session) {
        var connection = new Authentication.HttpConnection(TestSecurity.ORIGIN, true, null, true);
        return authentication
                .byHeader(signOn.authorization(browser(session)).join(), connection)
                .join()
                .principal();
    }

    @Test
    void shouldLogInWithPkceAndNeedBothHalvesOfTheSessionUntilItsEnd() throws Exception {
        var started = start();
        var session = finish(started);

        byte[] hash = MessageDigest.getInstance("SHA-256")
                .digest(field(form, "code_verifier").getBytes(UTF_8));
        assertThat(parameter(started, "code_challenge"))
                .isEqualTo(Base64.getUrlEncoder().withoutPadding().encodeToString(hash));
        assertThat(session.setCookie())
                .startsWith("__Host-varve7180=")
                .contains("HttpOnly", "SameSite=Strict", "Secure");
        assertThat(principal(session)).isEqualTo("User:oidc:ann");
        assertThatThrownBy(() -> principal(new ConsoleSignOn.Step(session.json(), "")))
                .hasMessageContaining("has ended");
        assertThatThrownBy(() -> principal(new ConsoleSignOn.Step(Map.of(), session.setCookie())))
                .hasMessageContaining("requires authentication");
        signOn.end(browser(session));
        assertThatThrownBy(() -> principal(session)).hasMessageContaining("has ended");
    }

    @Test
    void shouldRefuseTheStateOrNonceOfAnotherLoginAndALateReturn() {
        var mine = start();
        var other = start();

        assertThatThrownBy(() -> signOn.finish(browser(mine), parameter(other, "state"), "c1")
                        .join())
                .hasMessageContaining("state");
        assertThatThrownBy(() -> finish(mine)).hasMessageContaining("nonce");
        nanos += Duration.ofMinutes(11).toNanos();
        assertThatThrownBy(() -> finish(other)).hasMessageContaining("10 minutes");
        assertThat(node.security.audit).anyMatch(line -> line.contains("login-failed"));
    }

    @Test
    void shouldRenewAfterAnOutageButNotForAnotherUser() {
        var session = finish(start());
        nanos += Duration.ofHours(2).toNanos();
        issuer.setDown(true);
        assertThatThrownBy(() -> principal(session)).hasMessageContaining("cannot be renewed");

        issuer.setDown(false);
        nanos += Duration.ofMinutes(1).toNanos();
        assertThat(principal(session)).isEqualTo("User:oidc:ann");
        assertThat(form).contains("refresh_token=r1");

        idToken = issuer.sign(issuer.header().type(null), issuer.claims("bob").audience(TestIssuer.CONSOLE_CLIENT));
        nanos += Duration.ofHours(2).toNanos();
        assertThatThrownBy(() -> principal(session)).hasMessageContaining("another user");
    }

    @Test
    void shouldNotAskForOfflineAccessByDefault() {
        assertThat(parameter(start(), "scope")).isEqualTo("openid%20profile%20email");
    }

    @Test
    void shouldRevokeTheRefreshTokenThatARenewalReturnsAfterTheLogout() {
        var revocation = new CompletableFuture<String>();
        issuer.metadata.put("revocation_endpoint", issuer.url() + "/revoke");
        issuer.serve("/revoke", exchange -> {
            revocation.complete(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            TestIssuer.respond(exchange, 200, "");
        });
        var session = finish(start());
        var loggedOut = new CompletableFuture<String>();
        issuer.serve(TestIssuer.TOKEN, exchange -> TestIssuer.respond(exchange, 200, loggedOut.join()));
        nanos += Duration.ofMinutes(40).toNanos();
        principal(session);

        signOn.end(browser(session));
        loggedOut.complete("{\"id_token\":\"" + idToken + "\",\"refresh_token\":\"r2\"}");

        assertThat(revocation.orTimeout(1, TimeUnit.MINUTES).join())
                .isEqualTo("client_id=varve-console&token=r2&token_type_hint=refresh_token");
        assertThatThrownBy(() -> principal(session)).hasMessageContaining("has ended");
    }

    @Test
    void shouldEndTheOldestSessionOfAUserWhoHasTooMany() {
        var first = finish(start());
        for (int more = 0; more < ConsoleSessions.MAX_OF_A_USER; more++) {
            finish(start());
        }

        assertThatThrownBy(() -> principal(first)).hasMessageContaining("has ended");
    }
}
