// SPDX-License-Identifier: Apache-2.0
package io.varve.node.access;

import io.grpc.StatusRuntimeException;
import io.varve.kafka.port.Origin;
import io.varve.metadata.access.Asker;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.transport.ClientCertificates;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Finds out who calls, from what each call brings along. <i>Thread-safe.</i> */
public final class Authenticator {

    private final Passwords passwords;
    private final Tokens tokens;
    private final ClientCertificates certificates;
    private final OwnerFile owner;
    private final AccessControl control;

    public Authenticator(
            Passwords passwords,
            Tokens tokens,
            ClientCertificates certificates,
            OwnerFile owner,
            AccessControl control) {
        this.passwords = passwords;
        this.tokens = tokens;
        this.certificates = certificates;
        this.owner = owner;
        this.control = control;
    }

    /**
     * How a call came in.
     *
     * @param isLocal whether it comes from this machine
     * @param tls null in the clear
     * @param mustLogIn whether callers have to say who they are
     */
    public record Way(
            Origin from, boolean isLocal, @Nullable SSLSession tls, boolean mustLogIn) {}

    /** Mostly at once; fails with the status that ends the call. What is shown and not believed is never taken for nothing. */
    public CompletableFuture<Proof> prove(@Nullable String authorization, Way way) {
        try {
            if (authorization == null) {
                return CompletableFuture.completedFuture(withoutHeader(way));
            }
            int space = authorization.indexOf(' ');
            String word = authorization.substring(space + 1).strip();
            return switch (authorization.substring(0, Math.max(0, space)).toLowerCase(Locale.ROOT)) {
                case "varve" -> CompletableFuture.completedFuture(byToken(word));
                case "varve-owner" -> CompletableFuture.completedFuture(byOwnerFile(word, way));
                case "basic" -> byPassword(word, way);
                default ->
                    throw status(
                            ErrorReason.ERROR_REASON_UNSUPPORTED_SASL_MECHANISM,
                            "the authorization header is of a kind that is unknown here",
                            "use Basic, or Varve with a token of LoginService");
            };
        } catch (StatusRuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    private Proof withoutHeader(Way way) {
        List<X509Certificate> chain = ClientCertificates.shown(way.tls());
        if (!chain.isEmpty()) {
            return byCertificate(chain, way.from());
        }
        if (way.mustLogIn()) {
            throw refused(
                    "this listener wants to know who calls",
                    "say who you are: --user NAME --password-file FILE, --cert FILE --cert-key FILE, or --profile NAME");
        }
        return Proof.of(Asker.ANONYMOUS);
    }

    /** @throws StatusRuntimeException if it is not believed */
    Proof byCertificate(List<X509Certificate> chain, Origin from) {
        Proof proof = Proof.of(chain);
        String problem = certificates.problem(chain);
        String why = problem.isEmpty()
                ? control.calls().whyVoid(proof)
                : "the certificate of " + proof.principal() + " " + problem;
        if (!why.isEmpty()) {
            control.audit().loginFailed(proof.principal(), from, why);
            throw refused(why, "varve cert client NAME makes another one");
        }
        return proof;
    }

    private Proof byToken(String token) {
        return tokens.find(token)
                .filter(proof -> control.calls().whyVoid(proof).isEmpty())
                .orElseThrow(() -> status(
                        ErrorReason.ERROR_REASON_LOGIN_EXPIRED,
                        "the token has ended, or is not one of this node",
                        "log in again"));
    }

    private Proof byOwnerFile(String word, Way way) {
        if (way.isLocal() && owner.isToken(word)) {
            return Proof.of(Asker.OWNER);
        }
        String why = "that is not the word in this node's owner file";
        control.audit().loginFailed(Asker.OWNER, way.from(), why);
        throw refused(why, "the node writes another at each start, and takes it from its own machine only");
    }

    private CompletableFuture<Proof> byPassword(String word, Way way) {
        if (way.tls() == null && !way.isLocal()) {
            throw refused(
                    "a password came in the clear, and was not looked at",
                    "use a listener with TLS, and change the password");
        }
        String[] parts = decoded(word).split(":", 2);
        if (parts.length < 2) {
            throw refused("the authorization header is not Base64 of NAME:PASSWORD", "");
        }
        return passwords.check(parts[0], parts[1], way.from()).handle((user, failure) -> {
            if (failure != null) {
                throw status(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "too many log in at this moment",
                        "try again soon");
            }
            return Proof.of(user.orElseThrow(() -> wrongPassword(parts[0])));
        });
    }

    private static String decoded(String word) {
        try {
            return new String(Base64.getDecoder().decode(word), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    static StatusRuntimeException wrongPassword(String name) {
        return refused("wrong name or password for " + Words.shortened(name), "");
    }

    private static StatusRuntimeException refused(String message, String hint) {
        return status(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED, message, hint);
    }

    private static StatusRuntimeException status(ErrorReason reason, String message, String hint) {
        return ErrorReasons.toStatus(ErrorReasons.error(reason, message, hint, Outcome.OUTCOME_NOT_APPLIED, Map.of()));
    }
}
