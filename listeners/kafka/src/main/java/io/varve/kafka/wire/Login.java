// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.error.BrokerException;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Authentication;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Origin;
import io.varve.broker.security.ScramExchange;
import io.varve.broker.security.SingleSignOn;
import io.varve.metadata.access.ScramMechanism;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.transport.FrameConnection;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Authenticates a connection by SASL or by its TLS client certificate, and holds its principal. <i>Confined to the connection's event loop.</i> */
final class Login {
    private static final String PLAIN = "PLAIN";
    private static final List<String> MECHANISMS = Stream.concat(
                    Stream.of(PLAIN), Arrays.stream(ScramMechanism.values()).map(ScramMechanism::word))
            .toList();
    private static final String OAUTHBEARER = "OAUTHBEARER";
    private static final List<String> MECHANISMS_WITH_TOKENS =
            Stream.concat(MECHANISMS.stream(), Stream.of(OAUTHBEARER)).toList();
    private static final String SASL_INCOMPLETE = "SASL authentication has not succeeded";
    private static final String UNENCRYPTED_PASSWORD =
            "the password was sent unencrypted and was not checked: use SCRAM, or a listener with TLS or with passwords.without.tls";

    private final Authentication authentication;
    private final FrameConnection connection;
    private final Origin origin;
    private final boolean acceptsPasswords;
    private String mechanism = "";
    private @Nullable ScramExchange scram;
    private boolean expectsRawToken;
    private boolean isCertificateChecked;
    private String tokenPrincipal = ""; // the principal of the connection's first OAuth token
    private String refusalReason; // why only ApiVersions and SASL requests are accepted; empty if all are
    private Runnable unwatch = () -> {};
    private boolean closed;
    private Caller caller;

    Login(ListenerPolicy policy, Authentication authentication, FrameConnection connection) {
        this.authentication = authentication;
        this.connection = connection;
        this.origin = new Origin(policy.name(), connection.remoteAddress());
        this.acceptsPasswords = policy.takesPasswordFrom(connection.remoteAddress());
        this.refusalReason = policy.requiresLogin() ? "this listener requires authentication" : "";
        this.caller = authentication.anonymous(origin);
    }

    Caller caller() {
        return caller;
    }

    /** Returns whether the next frame is a SASL token without a request header, as it is after version 0 of the handshake. */
    boolean expectsRawToken() {
        return expectsRawToken;
    }

    /** Returns why a request with this key is refused until the client authenticates, or an empty string if it is accepted. */
    String refusal(ApiKeys key) {
        if (precedesLogin(key)) {
            return "";
        }
        checkCertificateOnce();
        return refusalReason;
    }

    static boolean precedesLogin(ApiKeys key) {
        return key == ApiKeys.API_VERSIONS || key == ApiKeys.SASL_HANDSHAKE || key == ApiKeys.SASL_AUTHENTICATE;
    }

    void checkCertificateOnce() {
        if (!isCertificateChecked && mechanism.isEmpty()) { // SASL takes precedence over a client certificate.
            isCertificateChecked = true;
            authenticateCertificate(connection.certificates());
        }
    }

    private void authenticateCertificate(List<X509Certificate> chain) {
        try {
            if (!chain.isEmpty()) {
                onAuthenticated(authentication.byCertificate(chain, origin));
            }
        } catch (BrokerException e) {
            refusalReason = String.valueOf(e.getMessage());
        }
    }

    void handshake(Call call, SaslHandshakeRequestData request) {
        mechanism = request.mechanism();
        // During a re-authentication the previous token still counts, because KafkaJS keeps sending requests.
        if (!mechanism.equals(OAUTHBEARER) || SingleSignOn.millisLeft(caller) == 0) {
            refusalReason = SASL_INCOMPLETE; // A client that fails SASL must not continue as anonymous.
        }

        List<String> offered = authentication.singleSignOn() == null ? MECHANISMS : MECHANISMS_WITH_TOKENS;
        boolean isKnown = offered.contains(mechanism);
        expectsRawToken = isKnown && call.version() == 0;
        scram = ScramMechanism.of(mechanism)
                .map(wanted -> authentication.scram(wanted, origin))
                .orElse(null);
        call.answer(new SaslHandshakeResponseData()
                .setErrorCode((isKnown ? Errors.NONE : Errors.UNSUPPORTED_SASL_MECHANISM).code())
                .setMechanisms(offered));
    }

    void authenticate(Call call, SaslAuthenticateRequestData request) {
        SingleSignOn tokens = authentication.singleSignOn();
        if (scram != null) {
            call.answer(reply(scram.next(request.authBytes())));
        } else if (mechanism.equals(PLAIN)) {
            call.answer(plain(request.authBytes()));
        } else if (tokens != null && mechanism.equals(OAUTHBEARER)) {
            call.answer(bearer(tokens, request.authBytes()));
        } else {
            call.answer(new SaslAuthenticateResponseData()
                    .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                    .setErrorMessage("a SaslHandshake request must select a supported mechanism first"));
        }
    }

    private CompletableFuture<SaslAuthenticateResponseData> plain(byte[] message) {
        return acceptsPasswords
                ? reply(authentication
                        .byPlainMessage(message, origin)
                        .thenApply(user -> new ScramExchange.Reply(new byte[0], user)))
                : CompletableFuture.completedFuture(refused(UNENCRYPTED_PASSWORD));
    }

    /** Checks an OAUTHBEARER token. A failure omits the error challenge of RFC 7628, which KafkaJS would take for a success. */
    private CompletableFuture<SaslAuthenticateResponseData> bearer(SingleSignOn tokens, byte[] message) {
        String before = tokenPrincipal;
        return tokens.byBearerMessage(message, origin, acceptsPasswords)
                .thenCompose(user -> before.isEmpty() || before.equals(user.principal())
                        ? CompletableFuture.completedFuture(user)
                        : tokens.<Caller>failed(
                                origin,
                                "a connection of " + before + " cannot re-authenticate as " + user.principal()
                                        + ": open another connection"))
                .handleAsync(
                        (user, error) -> error == null ? acceptToken(user) : refuseToken(error), connection::execute);
    }

    /** The session's lifetime tells the client when to re-authenticate (KIP-368). */
    private SaslAuthenticateResponseData acceptToken(Caller user) {
        expectsRawToken = false;
        tokenPrincipal = user.principal();
        onAuthenticated(user);
        return new SaslAuthenticateResponseData().setSessionLifetimeMs(SingleSignOn.millisLeft(user));
    }

    private SaslAuthenticateResponseData refuseToken(Throwable failure) {
        refusalReason = SASL_INCOMPLETE;
        Error error = BrokerException.errorOf(failure);
        if (error.getReason() != ErrorReason.ERROR_REASON_SASL_AUTHENTICATION_FAILED) {
            // The token may be good. Clients give up after any error code, but reconnect after a closed connection.
            connection.refuse(error.getMessage());
        }
        return refused(error.getMessage());
    }

    /** Audits the refusal of a frame that was too large, if it was due to carry a token. */
    void auditOversizedFrame(String why) {
        SingleSignOn tokens = authentication.singleSignOn();
        if (tokens != null && mechanism.equals(OAUTHBEARER)) {
            var unused = tokens.failed(origin, why);
        }
    }

    private CompletableFuture<SaslAuthenticateResponseData> reply(CompletableFuture<ScramExchange.Reply> step) {
        return step.handleAsync(
                (reply, failure) -> {
                    if (failure != null) {
                        Error error = BrokerException.errorOf(failure);
                        return refused(error.getMessage())
                                .setErrorCode(Codes.of(error).code());
                    }
                    if (reply.caller() != null) {
                        expectsRawToken = false;
                        onAuthenticated(reply.caller());
                    }
                    return new SaslAuthenticateResponseData().setAuthBytes(reply.message());
                },
                connection::execute);
    }

    private void onAuthenticated(Caller user) {
        if (!closed) {
            unwatch.run();
            caller = user;
            refusalReason = "";
            unwatch = user.watch(connection::refuse);
        }
    }

    /** Stops watching the client's credentials. Call it when the connection has closed. */
    void close() {
        closed = true;
        unwatch.run();
    }

    private static SaslAuthenticateResponseData refused(String why) {
        return new SaslAuthenticateResponseData()
                .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                .setErrorMessage(why);
    }
}
