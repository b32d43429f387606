// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.broker.clients.ClientDirectory;
import io.varve.broker.error.BrokerException;
import io.varve.broker.oidc.OidcProvider;
import io.varve.broker.oidc.VerifiedToken;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.proto.internal.v1.IssueOwnerTokenResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.LoginResponse;
import io.varve.transport.ClientCertificates;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Turns a password, certificate, token or nothing into a {@link Caller}. Every failure is a {@link BrokerException}, and is audited and
 * throttled here. Futures complete on any thread. <i>Thread-safe.</i>
 */
public final class Authentication {
    /** The reason for a failed login that does not reveal whether the user exists. */
    public static final String WRONG_PASSWORD = "wrong name or password";

    static final String OTHER_IDENTITY =
            "the authorization id differs from the user name: leave it empty, or make both the same";

    private final Passwords passwords;
    private final Tokens tokens = new Tokens(System::nanoTime);
    private final Function<List<X509Certificate>, String> certificateProblem;
    private final CertificatePrincipals certificatePrincipals;
    private final OwnerFile owner;
    private final Credential ownerFileCredential = Credential.of(ClientPrincipal.OWNER);
    private final AccessControl control;
    private final @Nullable SingleSignOn singleSignOn;

    /** @param certificateProblem returns why a client's chain is not trusted, or the empty string */
    public Authentication(
            Passwords passwords,
            Function<List<X509Certificate>, String> certificateProblem,
            OwnerFile owner,
            AccessControl control,
            @Nullable OidcProvider provider,
            CertificatePrincipals certificatePrincipals) {
        this.certificatePrincipals = certificatePrincipals;
        this.singleSignOn = provider == null ? null : new SingleSignOn(provider, passwords, control);
        this.passwords = passwords;
        this.certificateProblem = certificateProblem;
        this.owner = owner;
        this.control = control;
    }

    /**
     * The connection that an HTTP request arrived on.
     *
     * @param isLocal whether the client runs on this machine
     * @param tls null for plaintext
     * @param takesPlainPasswords whether the operator allows passwords and tokens without TLS from other machines
     */
    public record HttpConnection(
            Origin origin,
            boolean isLocal,
            @Nullable SSLSession tls,
            boolean requiresLogin,
            boolean takesPlainPasswords) {
        public HttpConnection(Origin origin, boolean isLocal, @Nullable SSLSession tls, boolean requiresLogin) {
            this(origin, isLocal, tls, requiresLogin, false);
        }

        private boolean takesSecrets() {
            return tls != null || isLocal || takesPlainPasswords;
        }
    }

    /** Returns the directory in which a listener tracks the clients that it has authenticated. */
    public ClientDirectory clients() {
        return control.clients();
    }

    public Caller anonymous(Origin origin) {
        return new Caller(control, Credential.of(ClientPrincipal.ANONYMOUS), origin);
    }

    /** A client that another node authenticated. Listeners must not use it. */
    public Caller forwarded(String principal, Origin origin) {
        return principal.isEmpty() ? anonymous(origin) : new Caller(control, Credential.of(principal), origin);
    }

    /** The same with the groups of the client's token, whose expiry the other node enforces. */
    public Caller forwarded(String principal, List<String> groups, Origin origin) {
        return groups.isEmpty()
                ? forwarded(principal, origin)
                : new Caller(
                        control,
                        Credential.of(new VerifiedToken(principal, "", Set.copyOf(groups), Long.MAX_VALUE)),
                        origin);
    }

    /** Returns null unless the node has an OpenID provider. */
    public @Nullable SingleSignOn singleSignOn() {
        return singleSignOn;
    }

    /** @throws BrokerException if the chain is untrusted, revoked or expired */
    public Caller byCertificate(List<X509Certificate> chain, Origin origin) {
        Credential credential = Credential.of(chain);
        String problem = certificateProblem.apply(chain);
        String why = problem.isEmpty()
                ? control.calls().whyVoid(credential)
                : "the certificate of " + credential.principal() + " " + problem;
        if (!why.isEmpty()) {
            control.audit().loginFailed(credential.principal(), origin, why);
            throw refused(why, "create a new certificate with varve cert client NAME");
        }
        String principal = certificatePrincipals
                .principal(chain.get(0).getSubjectX500Principal().getName())
                .orElse(null);
        if (principal == null) {
            why = "ssl.principal.mapping.rules gives the certificate of " + credential.principal()
                    + " no name, or a reserved one";
            control.audit().loginFailed(credential.principal(), origin, why);
            throw refused(why, "use another certificate, or change the rules on the nodes");
        }
        return new Caller(control, new Credential(principal, null, chain), origin);
    }

    /** Whether a password or token from this origin can be checked now. Otherwise a listener should pause the login, which might be refused. */
    public boolean takesPassword(Origin origin) {
        return passwords.hasRoom(origin.host())
                && (singleSignOn == null || singleSignOn.provider().hasRoom(origin.host()));
    }

    /** Fails with SASL_AUTHENTICATION_FAILED for a wrong name or password, and with THROTTLING_QUOTA_EXCEEDED if the node was too busy to check. */
    public CompletableFuture<Caller> byPassword(String name, String password, Origin origin) {
        return byPassword(name, password, origin, WRONG_PASSWORD);
    }

    /** SASL PLAIN (RFC 4616): the authorization id, the user name and the password, separated by NUL. */
    public CompletableFuture<Caller> byPlainMessage(byte[] message, Origin origin) {
        String[] parts = new String(message, StandardCharsets.UTF_8).split("\0", -1);
        if (parts.length != 3 || parts[1].isEmpty()) {
            return CompletableFuture.failedFuture(refused(WRONG_PASSWORD, ""));
        }
        return parts[0].isEmpty() || parts[0].equals(parts[1])
                ? byPassword(parts[1], parts[2], origin, WRONG_PASSWORD)
                : failed(parts[1], origin, OTHER_IDENTITY);
    }

    /** Starts a SCRAM login with the mechanism that the client chose. */
    public ScramExchange scram(ScramMechanism mechanism, Origin origin) {
        return new ScramExchange(this, passwords, mechanism, null, origin);
    }

    /** Starts a SCRAM login of this user, with the strongest mechanism that the user has. */
    public ScramExchange scram(String user, Origin origin) {
        return new ScramExchange(this, passwords, passwords.strongest(user), user, origin);
    }

    /** Returns a token for the Authorization header. The caller must have logged in with a password, or with a token that the new one does not outlast. */
    public LoginResponse.Builder issueToken(Caller caller) {
        if (caller.credential().token() != null) {
            return LoginResponse.newBuilder()
                    .setToken(tokens.issue(caller.credential()))
                    .setLifetimeMs(Math.min(Tokens.LIFETIME.toMillis(), SingleSignOn.millisLeft(caller)));
        }
        return LoginResponse.newBuilder()
                .setToken(
                        tokens.issue(Objects.requireNonNull(caller.credential().user())))
                .setLifetimeMs(Tokens.LIFETIME.toMillis());
    }

    /** Makes a token from {@link #issueToken} invalid. */
    public void revokeToken(String token) {
        tokens.revoke(token);
    }

    /** Returns a token for an owner whom this or another node has authenticated by its owner file. Listeners must not use it. */
    public IssueOwnerTokenResponse issueOwnerToken() {
        return IssueOwnerTokenResponse.newBuilder()
                .setToken(tokens.issue(Credential.of(ClientPrincipal.OWNER)))
                .setLifetimeMs(Tokens.LIFETIME.toMillis())
                .build();
    }

    /** Returns whether the caller has shown this node's owner file. */
    @SuppressWarnings("ReferenceEquality") // The credential of an owner's token is equal to it.
    public boolean usedOwnerFile(Caller caller) {
        return caller.credential() == ownerFileCredential;
    }

    /** Whether the header has a password or a provider's token, although the cluster has neither users nor a provider. */
    public boolean isDummyLogin(@Nullable String authorization) {
        return authorization != null
                && !authorization.toLowerCase(Locale.ROOT).startsWith("varve")
                && singleSignOn == null
                && control.rules().image().users().isEmpty();
    }

    /** Authenticates by the Authorization header, or else by the certificate. An invalid credential never counts as anonymous. */
    public CompletableFuture<Caller> byHeader(@Nullable String authorization, HttpConnection connection) {
        try {
            if (authorization == null) {
                return CompletableFuture.completedFuture(withoutHeader(connection));
            }
            int space = authorization.indexOf(' ');
            String value = authorization.substring(space + 1).strip();
            return switch (authorization.substring(0, Math.max(0, space)).toLowerCase(Locale.ROOT)) {
                case "varve" -> CompletableFuture.completedFuture(byToken(value, connection.origin()));
                case "varve-owner" -> CompletableFuture.completedFuture(byOwnerFile(value, connection));
                case "basic" -> byBasic(value, connection);
                case "bearer" -> byBearer(value, connection);
                default ->
                    throw new BrokerException(
                            ErrorReason.ERROR_REASON_UNSUPPORTED_SASL_MECHANISM,
                            "the scheme of the authorization header is not supported",
                            "use the scheme Basic" + (singleSignOn == null ? "" : " or Bearer")
                                    + ", or the scheme Varve with a token from LoginService");
            };
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    private Caller withoutHeader(HttpConnection connection) {
        List<X509Certificate> chain = ClientCertificates.shown(connection.tls());
        if (!chain.isEmpty()) {
            return byCertificate(chain, connection.origin());
        }
        if (connection.requiresLogin()) {
            throw refused(
                    "this listener requires authentication",
                    "authenticate with --user NAME --password-file FILE, --cert FILE --cert-key FILE, or"
                            + " --profile NAME");
        }
        return anonymous(connection.origin());
    }

    private Caller byToken(String token, Origin origin) {
        Optional<Credential> found = tokens.find(token);
        String why = found.map(control::whyRefused).orElse("");
        return found.filter(credential -> control.calls().whyVoid(credential).isEmpty())
                .map(credential -> new Caller(control, credential, origin))
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_LOGIN_EXPIRED,
                        why.isEmpty() ? "the token has expired or is no longer valid, or another node issued it" : why,
                        "log in again"));
    }

    private Caller byOwnerFile(String token, HttpConnection connection) {
        if (connection.isLocal() && owner.isToken(token)) {
            return new Caller(control, ownerFileCredential, connection.origin());
        }
        String why = "the token does not match this node's owner file";
        control.audit().loginFailed(ClientPrincipal.OWNER, connection.origin(), why);
        throw refused(
                why,
                "read the current owner file on the node's own machine: the node writes a new token at"
                        + " each start, and accepts it only from local clients");
    }

    private CompletableFuture<Caller> byBearer(String token, HttpConnection connection) {
        if (singleSignOn == null) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_SASL_MECHANISM,
                    "the scheme of the authorization header is not supported, because this node has no oidc.issuer",
                    "use the scheme Basic, or the scheme Varve with a token from LoginService");
        }
        return singleSignOn.byAccessToken(
                token, connection.origin(), connection.takesSecrets(), ErrorReason.ERROR_REASON_LOGIN_EXPIRED);
    }

    private CompletableFuture<Caller> byBasic(String value, HttpConnection connection) {
        if (!connection.takesSecrets()) {
            throw refused(
                    "the password was sent over an unencrypted connection, and was not checked",
                    "use a listener with TLS, and change the password");
        }
        String[] parts = decoded(value).split(":", 2);
        if (parts.length < 2) {
            throw refused("the authorization header is not Base64 of NAME:PASSWORD", "");
        }
        return byPassword(parts[0], parts[1], connection.origin(), wrongPassword(parts[0]));
    }

    private CompletableFuture<Caller> byPassword(String name, String password, Origin origin, String ifWrong) {
        return passwords.check(name, password, origin).handle((user, failure) -> {
            if (failure != null) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "too many logins are in progress",
                        "try again soon");
            }
            return verified(user.orElseThrow(() -> refused(ifWrong, "")), origin);
        });
    }

    Caller verified(UserImage user, Origin origin) {
        return new Caller(control, Credential.of(user), origin);
    }

    /** Audits and counts the failure, and reports it when the throttle allows. */
    <T> CompletableFuture<T> failed(String name, Origin origin, String why) {
        return passwords.failed(name, origin, why).thenApply(due -> {
            throw refused(why, "");
        });
    }

    /** The message for protocols that name the user. */
    public static String wrongPassword(String name) {
        return WRONG_PASSWORD + " for " + AclText.shortened(name);
    }

    private static String decoded(String value) {
        try {
            return new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    private static BrokerException refused(String message, String hint) {
        return new BrokerException(ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED, message, hint);
    }
}
