// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.SingleSignOn;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.http.HttpCall;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Logs people in to the console with OpenID Connect's authorization code flow and PKCE. <i>Thread-safe.</i>
 *
 * <p>A pending login takes no memory, so unauthenticated clients cannot displace it: its state, nonce and code verifier are HMACs of the browser's
 * cookie, which contains the deadline. A session's secret has two halves. Scripts cannot read the one in the cookie, and the servers on other ports
 * of the host, to which a browser also sends that cookie, do not get the one in the Authorization header.
 */
public final class ConsoleSignOn {
    static final Duration LOGIN_TIME = Duration.ofMinutes(10);
    private static final int EXCHANGES_MAX = 64;
    private static final int EXCHANGES_OF_AN_ADDRESS_MAX = 8;
    private static final Pattern PENDING = Pattern.compile("(\\d{1,18})[.][\\w-]+");

    /**
     * The result of a step.
     *
     * @param setCookie the value of that header
     */
    record Step(Map<String, String> json, String setCookie) {}

    private final SecureRandom random = new SecureRandom();
    private final HashFunction mac = Hashing.hmacSha256(randomText().getBytes(UTF_8));
    private final ConsoleSessions sessions = new ConsoleSessions();
    private final Multiset<String> exchanges = HashMultiset.create(); // in flight, by address; guarded by itself
    private final String listener;
    private final Authentication authentication;
    private final SingleSignOn signOn;
    private final ConsoleClient client;
    private final LongSupplier clock;

    /** @param nanos a monotonic clock */
    public ConsoleSignOn(String listener, Authentication authentication, SingleSignOn signOn, LongSupplier nanos) {
        this.listener = listener;
        this.authentication = authentication;
        this.signOn = signOn;
        this.client = new ConsoleClient(signOn);
        long began = nanos.getAsLong();
        this.clock = () -> (nanos.getAsLong() - began) / 1_000_000;
    }

    ConsoleVisitor visitor(HttpCall request) {
        return ConsoleVisitor.of(request, listener);
    }

    /**
     * Returns the provider's {@code url}, and the {@code state} with which the browser will come back.
     *
     * @param mustAsk whether the provider should prompt for credentials even if the user has a session there
     */
    CompletableFuture<Step> start(ConsoleVisitor visitor, boolean mustAsk) {
        requirePrivate(visitor);
        String login = (clock.getAsLong() + LOGIN_TIME.toMillis()) + "." + randomText();
        String state = derive("state", login);
        Map<String, String> request = new HashMap<>(Map.of(
                "redirect_uri", visitor.redirectUri(),
                "state", state,
                "nonce", derive("nonce", login),
                "code_challenge", sha256(derive("verifier", login)),
                "code_challenge_method", "S256"));
        if (mustAsk) {
            request.put("prompt", "login");
        }
        return client.authorizationUrl(request).handle((url, failure) -> {
            if (failure != null) {
                throw ConsoleClient.explain(failure);
            }
            return new Step(Map.of("url", url, "state", state), visitor.setCookie(login));
        });
    }

    /** Redeems the code, and returns the page's {@code key} of the new session. Every refusal is audited. */
    CompletableFuture<Step> finish(ConsoleVisitor visitor, String state, String code) {
        requirePrivate(visitor);
        String login = visitor.cookie();
        Matcher pending = PENDING.matcher(login);
        if (!pending.matches()
                || !MessageDigest.isEqual(
                        state.getBytes(UTF_8), derive("state", login).getBytes(UTF_8))) {
            return signOn.failed(
                    visitor.origin(),
                    "the state does not belong to the login that this browser has last started on this node: log in again");
        }
        if (clock.getAsLong() > Long.parseLong(pending.group(1))) {
            return signOn.failed(
                    visitor.origin(), "the login took more than " + LOGIN_TIME.toMinutes() + " minutes: log in again");
        }
        String address = visitor.origin().host();
        reserve(address);
        return client.redeem(code, derive("verifier", login), visitor.redirectUri())
                .handle((tokens, failure) ->
                        failure == null ? open(visitor, derive("nonce", login), tokens) : refused(visitor, failure))
                .thenCompose(Function.identity())
                .whenComplete((step, failure) -> release(address));
    }

    private CompletableFuture<Step> refused(ConsoleVisitor visitor, Throwable failure) {
        BrokerException error = ConsoleClient.explain(failure);
        return error.error().getRetriable()
                ? CompletableFuture.failedFuture(error)
                : signOn.failed(visitor.origin(), error.error().getMessage());
    }

    private CompletableFuture<Step> open(ConsoleVisitor visitor, String nonce, ConsoleClient.Tokens tokens) {
        if (tokens.idToken().isEmpty()) {
            return signOn.failed(
                    visitor.origin(),
                    "the provider has sent no ID token: allow the scope openid for the console's client");
        }
        return signOn.byIdToken(tokens.idToken(), nonce, visitor.origin()).thenApply(caller -> {
            String cookie = randomText();
            String pageKey = randomText();
            sessions.add(
                    sessionId(cookie, pageKey),
                    new ConsoleSession(client, authentication, clock, caller, nonce, tokens.refreshToken()));
            return new Step(Map.of("key", pageKey), visitor.setCookie(cookie));
        });
    }

    /** Ends the visitor's session at once, and revokes its refresh token in the background. The logins of other applications stay. */
    Step end(ConsoleVisitor visitor) {
        ConsoleSession session = sessions.remove(sessionId(visitor.cookie(), visitor.sessionKey()));
        if (session != null) {
            var unused = session.logOut();
        }
        return new Step(Map.of(), visitor.setCookie(""));
    }

    /** Returns the Authorization header for the visitor's call: the session's token, or else what the browser has sent. */
    CompletableFuture<@Nullable String> authorization(ConsoleVisitor visitor) {
        if (visitor.sessionKey().isEmpty()) {
            return CompletableFuture.completedFuture(visitor.authorization());
        }
        requirePrivate(visitor);
        ConsoleSession session = sessions.find(sessionId(visitor.cookie(), visitor.sessionKey()));
        if (session == null) {
            throw ConsoleSession.ended(ConsoleSession.ENDED);
        }
        return session.authorization(visitor.origin());
    }

    private static void requirePrivate(ConsoleVisitor visitor) {
        if (!visitor.isPrivate()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED,
                    "single sign-on needs an encrypted connection",
                    "set security: on, or open the console on the node's loopback");
        }
    }

    private void reserve(String address) {
        synchronized (exchanges) {
            if (exchanges.count(address) >= EXCHANGES_OF_AN_ADDRESS_MAX || exchanges.size() >= EXCHANGES_MAX) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "too many logins are waiting for the provider",
                        "log in again soon");
            }
            exchanges.add(address);
        }
    }

    private void release(String address) {
        synchronized (exchanges) {
            exchanges.remove(address);
        }
    }

    private String sessionId(String cookie, String pageKey) {
        return derive("session", cookie + " " + pageKey);
    }

    private String derive(String purpose, String secret) {
        return text(mac.hashString(purpose + " " + secret, UTF_8).asBytes());
    }

    private static String sha256(String verifier) {
        return text(Hashing.sha256().hashString(verifier, UTF_8).asBytes());
    }

    private String randomText() {
        byte[] bytes = new byte[32];
        random.nextBytes(bytes);
        return text(bytes);
    }

    private static String text(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
