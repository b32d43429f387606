// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import com.nimbusds.jwt.SignedJWT;
import io.varve.broker.oidc.OidcException.Kind;
import io.varve.loop.BoundedPool;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The configured OpenID provider, and the check of its tokens. No method blocks: tokens are parsed and verified on two threads of its own.
 * Futures complete on any thread, and {@link OidcException#of} explains a failure. <i>Thread-safe.</i>
 */
public final class OidcProvider implements AutoCloseable {
    /** Leaves room for the rest of a login within the 16 KiB that every listener accepts before authentication. */
    public static final int TOKEN_CHARS_MAX = 14 << 10;

    static final int CHECKS_MAX = 1_000;
    static final int CHECKS_OF_AN_ADDRESS_MAX = 250;
    private static final int THREADS = 2;

    /** The JSON object that the provider answered with, also for an error. */
    public record Response(int status, Map<String, Object> json) {}

    private final OidcSettings settings;
    private final LongSupplier clock;
    private final ProviderHttp http;
    private final KeyCache keys;
    private final AcceptedTokens accepted = new AcceptedTokens();
    private final ThreadPoolExecutor threads = BoundedPool.of("oidc", THREADS, CHECKS_MAX);
    // Tokens with unknown keys wait for seconds, and must leave room for the others.
    private final Semaphore waitingForKeys = new Semaphore(CHECKS_MAX * 2 / 5);
    private final Multiset<String> checks = HashMultiset.create(); // by host; guarded by this

    /**
     * @param clock milliseconds since 1970
     * @param nanos a monotonic clock
     * @throws IOException if the CA file cannot be used
     */
    public OidcProvider(OidcSettings settings, LongSupplier clock, LongSupplier nanos) throws IOException {
        this.settings = settings;
        this.clock = clock;
        this.http = new ProviderHttp(settings.caFile());
        this.keys = new KeyCache(settings, http, nanos);
    }

    public OidcSettings settings() {
        return settings;
    }

    /** Starts a fetch of the keys if one is due. Call it at the start and then periodically, so that withdrawn keys stop working. */
    public void refreshIfDue() {
        keys.refreshIfDue();
    }

    /** Why the last fetch of the keys failed; empty if it succeeded. */
    public String problem() {
        return keys.problem();
    }

    /** Returns the cached discovery document, or fetches it. */
    public CompletableFuture<ProviderMetadata> metadata() {
        KeyCache.Keys known = keys.current();
        return (known == null ? keys.refresh() : CompletableFuture.completedFuture(known))
                .thenApply(KeyCache.Keys::metadata);
    }

    /**
     * Posts a form to an endpoint of {@link #metadata}. The caller bounds the number of its requests in flight.
     *
     * @param authorization the value of that header; null for none
     */
    public CompletableFuture<Response> postForm(
            URI endpoint, Map<String, String> form, @Nullable String authorization) {
        return http.post(endpoint, form, authorization);
    }

    /** @param host the client's address, whose waiting checks are bounded */
    public CompletableFuture<VerifiedToken> verifyAccessToken(String token, String host) {
        String hash = token.length() > TOKEN_CHARS_MAX
                ? ""
                : Hashing.sha256().hashString(token, StandardCharsets.UTF_8).toString();
        AcceptedTokens.Entry known = accepted.find(hash);
        if (known != null && isStillValid(known)) {
            return CompletableFuture.completedFuture(known.token());
        }
        return verify(token, host, parsed -> parsed.asAccessToken(clock.getAsLong()))
                .thenApply(entry -> {
                    accepted.add(hash, entry);
                    return entry.token();
                });
    }

    /** Verifies an ID token of the console's client, which must contain the nonce of the authorization request. */
    public CompletableFuture<VerifiedToken> verifyIdToken(String token, String nonce, String host) {
        return verify(token, host, parsed -> parsed.asIdToken(nonce, false, clock.getAsLong()))
                .thenApply(AcceptedTokens.Entry::token);
    }

    /** Verifies an ID token from a refresh request, which may omit the nonce. */
    public CompletableFuture<VerifiedToken> verifyRenewedIdToken(String token, String nonce, String host) {
        return verify(token, host, parsed -> parsed.asIdToken(nonce, true, clock.getAsLong()))
                .thenApply(AcceptedTokens.Entry::token);
    }

    /** Whether a login from this address should start now. Half of each bound is left for protocols that cannot pause. */
    public synchronized boolean hasRoom(String host) {
        return checks.size() < CHECKS_MAX / 2 && checks.count(host) < CHECKS_OF_AN_ADDRESS_MAX / 2;
    }

    private boolean isStillValid(AcceptedTokens.Entry entry) {
        KeyCache.Keys now = keys.current();
        return clock.getAsLong() < entry.token().expiresMillis()
                && now != null
                && now.all().stream().anyMatch(key -> key.jwk().equals(entry.key()));
    }

    /** The claims are checked first, so that a token of another issuer causes no fetch. */
    private CompletableFuture<AcceptedTokens.Entry> verify(
            String token, String host, Function<ParsedToken, VerifiedToken> claims) {
        if (token.length() > TOKEN_CHARS_MAX) {
            return CompletableFuture.failedFuture(new OidcException(
                    Kind.INVALID,
                    "the token has " + token.length() + " characters, and the limit is " + TOKEN_CHARS_MAX
                            + ": let the provider put fewer groups or claims into it",
                    ""));
        }
        if (threads.isShutdown() || !admit(host)) {
            return CompletableFuture.failedFuture(busy());
        }
        return CompletableFuture.supplyAsync(() -> new ParsedToken(settings, token), threads)
                .thenComposeAsync(
                        parsed -> {
                            VerifiedToken identity = claims.apply(parsed);
                            return signer(parsed).thenApply(key -> new AcceptedTokens.Entry(identity, key.jwk()));
                        },
                        threads)
                .whenComplete((entry, failure) -> release(host));
    }

    private CompletableFuture<SigningKey> signer(ParsedToken token) {
        SigningKey cached = signerAmong(keys.current(), token);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        if (!waitingForKeys.tryAcquire()) {
            throw busy();
        }
        return keys.settled()
                .thenApplyAsync(ended -> signerAmong(keys.current(), token), threads)
                .thenCompose(key -> key == null ? signerAfterRefresh(token) : CompletableFuture.completedFuture(key))
                .whenComplete((key, failure) -> waitingForKeys.release());
    }

    private CompletableFuture<SigningKey> signerAfterRefresh(ParsedToken token) {
        return keys.refresh()
                .handleAsync(
                        (fetched, failure) -> {
                            if (failure != null) {
                                throw token.refusal(
                                        Kind.UNAVAILABLE,
                                        OidcException.of(failure).why());
                            }
                            SigningKey key = signerAmong(fetched, token);
                            if (key == null) {
                                throw token.invalid("the token is not signed by a key of the provider (its key id is "
                                        + OidcException.quoted(
                                                token.signed().getHeader().getKeyID()) + ")");
                            }
                            return key;
                        },
                        threads);
    }

    /** Returns null if newer keys might help. Throws if the token names a known key that has not signed it. */
    private static @Nullable SigningKey signerAmong(KeyCache.@Nullable Keys known, ParsedToken token) {
        if (known == null) {
            return null;
        }
        SignedJWT signed = token.signed();
        SigningKey signer = known.all().stream()
                .filter(key -> key.hasSigned(signed))
                .findFirst()
                .orElse(null);
        String id = signed.getHeader().getKeyID();
        if (signer == null && id != null && known.all().stream().anyMatch(key -> key.hasId(id))) {
            throw token.invalid(
                    "the token's signature or algorithm does not match the key " + OidcException.quoted(id));
        }
        return signer;
    }

    private synchronized boolean admit(String host) {
        if (checks.size() >= CHECKS_MAX || checks.count(host) >= CHECKS_OF_AN_ADDRESS_MAX) {
            return false;
        }
        return checks.add(host);
    }

    private synchronized void release(String host) {
        checks.remove(host);
    }

    private static OidcException busy() {
        return new OidcException(Kind.BUSY, "too many tokens are waiting for their check: try again soon", "");
    }

    @Override
    public void close() {
        keys.close();
        threads.shutdown();
    }
}
