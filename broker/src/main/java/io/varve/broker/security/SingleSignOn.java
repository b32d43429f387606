// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.error.BrokerException;
import io.varve.broker.oidc.OidcException;
import io.varve.broker.oidc.OidcProvider;
import io.varve.broker.oidc.VerifiedToken;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.proto.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns a token of the OpenID provider into a {@link Caller}, for every protocol. Refusals are audited and throttled like wrong passwords. A
 * future fails with SASL_AUTHENTICATION_FAILED for a bad token, and with a retriable reason if the token could not be checked.
 * <i>Thread-safe.</i>
 */
public final class SingleSignOn {
    private static final String UNKNOWN = "(unknown)";
    private static final String FIELD_END = "\u0001";
    private static final String AUTH_FIELD = "auth=Bearer ";
    private static final Pattern GS2_HEADER = Pattern.compile("[ny],(?:a=([^,]*))?,");

    private final OidcProvider provider;
    private final Passwords passwords;
    private final AccessControl control;

    SingleSignOn(OidcProvider provider, Passwords passwords, AccessControl control) {
        this.provider = provider;
        this.passwords = passwords;
        this.control = control;
    }

    public OidcProvider provider() {
        return provider;
    }

    /** Whether a password has the form of a JWT, which begins with the Base64 of a JSON object. */
    public static boolean isToken(String password) {
        String text = password.strip();
        return text.startsWith("ey") && text.indexOf('.') != text.lastIndexOf('.');
    }

    /** @param isPrivate whether the connection may carry a password */
    public CompletableFuture<Caller> byAccessToken(String token, Origin origin, boolean isPrivate) {
        return byAccessToken(token, origin, isPrivate, ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED);
    }

    CompletableFuture<Caller> byAccessToken(String token, Origin origin, boolean isPrivate, ErrorReason ifExpired) {
        if (!isPrivate) {
            return failed(
                    origin,
                    "the token was sent over an unencrypted connection, and was not checked: use a listener with TLS");
        }
        return admit(provider.verifyAccessToken(token.strip(), origin.host()), origin, ifExpired);
    }

    /** SASL OAUTHBEARER (RFC 7628). Extensions are ignored, and an authorization id must be the token's own name. */
    public CompletableFuture<Caller> byBearerMessage(byte[] message, Origin origin, boolean isPrivate) {
        String[] fields = new String(message, StandardCharsets.UTF_8).split(FIELD_END, -1);
        Matcher header = GS2_HEADER.matcher(fields[0]);
        String token = "";
        for (String field : fields) {
            if (field.regionMatches(true, 0, AUTH_FIELD, 0, AUTH_FIELD.length())) {
                token = field.substring(AUTH_FIELD.length());
            }
        }
        if (token.isEmpty() || !header.matches()) {
            return failed(
                    origin, "the message is not an OAUTHBEARER initial response with auth=Bearer TOKEN (RFC 7628)");
        }
        String wanted = header.group(1) == null
                ? ""
                : header.group(1).replace("=2C", ",").replace("=3D", "=");
        return byAccessToken(token, origin, isPrivate).thenCompose(caller -> {
            String name = caller.principal().substring(ClientPrincipal.USER.length());
            return wanted.isEmpty()
                            || name.equals(wanted)
                            || name.equals(provider.settings().principalPrefix() + wanted)
                    ? CompletableFuture.completedFuture(caller)
                    : failed(
                            name,
                            origin,
                            ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED,
                            Authentication.OTHER_IDENTITY);
        });
    }

    /** Only for an ID token that the node has itself obtained for the console. Listeners must not use it. */
    public CompletableFuture<Caller> byIdToken(String token, String nonce, Origin origin) {
        return admit(
                provider.verifyIdToken(token, nonce, origin.host()),
                origin,
                ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED);
    }

    /** The same for an ID token from a refresh request. */
    public CompletableFuture<Caller> byRenewedIdToken(String token, String nonce, Origin origin) {
        return admit(
                provider.verifyRenewedIdToken(token, nonce, origin.host()),
                origin,
                ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED);
    }

    /** Audits a login that failed before a token was checked. The future fails with this message when the throttle allows. */
    public <T> CompletableFuture<T> failed(Origin origin, String why) {
        return failed(UNKNOWN, origin, ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED, why);
    }

    /** Returns the milliseconds until the caller's token expires, at least 1; or 0 if the caller has no token. */
    public static long millisLeft(Caller caller) {
        VerifiedToken token = caller.credential().token();
        return token == null ? 0 : Math.max(1, caller.tokenMillisLeft());
    }

    private CompletableFuture<Caller> admit(
            CompletableFuture<VerifiedToken> check, Origin origin, ErrorReason ifExpired) {
        return check.handle((token, failure) -> failure == null
                        ? accepted(token, origin)
                        : refused(OidcException.of(failure), origin, ifExpired))
                .thenCompose(Function.identity());
    }

    private CompletableFuture<Caller> accepted(VerifiedToken token, Origin origin) {
        Credential credential = Credential.of(token);
        String why = control.whyRefused(credential);
        return why.isEmpty()
                ? CompletableFuture.completedFuture(new Caller(control, credential, origin))
                : failed(
                        token.principal().substring(ClientPrincipal.USER.length()),
                        origin,
                        ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED,
                        why);
    }

    private CompletableFuture<Caller> refused(OidcException refusal, Origin origin, ErrorReason ifExpired) {
        ErrorReason reason = switch (refusal.kind()) {
            case INVALID -> ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED;
            case EXPIRED -> ifExpired;
            case UNAVAILABLE -> ErrorReason.ERROR_REASON_NETWORK_EXCEPTION;
            case BUSY -> ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED;
        };
        return failed(refusal.claimedName().isEmpty() ? UNKNOWN : refusal.claimedName(), origin, reason, refusal.why());
    }

    private <T> CompletableFuture<T> failed(String name, Origin origin, ErrorReason reason, String why) {
        return passwords.failed(name, origin, why).thenApply(due -> {
            throw new BrokerException(reason, why, "");
        });
    }
}
