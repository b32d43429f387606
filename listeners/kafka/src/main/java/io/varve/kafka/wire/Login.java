// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.kafka.port.Entrance;
import io.varve.kafka.port.Entrance.Permissions;
import io.varve.kafka.port.Origin;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.UserImage;
import io.varve.transport.FrameConnection;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Who speaks on a connection, and how they say it. *Confined to its event loop*. */
final class Login {
    private static final String PLAIN = "PLAIN";
    private static final List<String> MECHANISMS = Stream.concat(
                    Stream.of(PLAIN), Arrays.stream(ScramMechanism.values()).map(ScramMechanism::word))
            .toList();
    private static final String OTHER_IDENTITY =
            "the authorization id differs from the user name: leave it empty, or make both the same";
    private static final String IN_THE_CLEAR =
            "a password came in the clear, and was not looked at: use SCRAM, or a listener with TLS";

    private final Entrance entrance;
    private final FrameConnection connection;
    private final Origin from;
    private final boolean isPrivate;
    private String mechanism = "";
    private @Nullable ScramProof scram;
    private boolean expectsRawToken;
    private boolean sawCertificate;
    private String missing; // why nothing but a login may be asked for; empty once anything may
    private Runnable unwatch = () -> {};
    private boolean closed;
    private Permissions permissions;

    Login(KafkaConnection.Door door, FrameConnection connection) {
        this.entrance = door.entrance();
        this.connection = connection;
        this.from = new Origin(door.listener(), connection.remoteAddress().getHostAddress());
        this.isPrivate = door.isPrivate() || connection.remoteAddress().isLoopbackAddress();
        this.missing = door.mustLogIn() ? "this listener wants to know who it is" : "";
        this.permissions = entrance.anonymous(from);
    }

    Permissions permissions() {
        return permissions;
    }

    /** Whether the next frame is a SASL token without a request header, as it is after version 0 of the handshake. */
    boolean expectsRawToken() {
        return expectsRawToken;
    }

    /** Why this cannot be asked for yet; empty if it can. */
    String refusal(ApiKeys key) {
        if (key == ApiKeys.API_VERSIONS || key == ApiKeys.SASL_HANDSHAKE || key == ApiKeys.SASL_AUTHENTICATE) {
            return "";
        }
        lookAtCertificate();
        return missing;
    }

    void lookAtCertificate() {
        if (!sawCertificate && mechanism.isEmpty()) { // a password beats a certificate
            sawCertificate = true;
            byCertificate(connection.certificates());
        }
    }

    private void byCertificate(List<X509Certificate> chain) {
        try {
            if (!chain.isEmpty()) {
                isHere(entrance.byCertificate(chain, from));
            }
        } catch (Refusal e) {
            missing = String.valueOf(e.getMessage());
        }
    }

    void shakeHands(Call call, SaslHandshakeRequestData request) {
        mechanism = request.mechanism();
        missing = "its login has not succeeded"; // who fails is not taken for somebody without a name

        boolean isKnown = MECHANISMS.contains(mechanism);
        expectsRawToken = isKnown && call.version() == 0;
        scram = ScramMechanism.of(mechanism)
                .map(wanted -> new ScramProof(wanted, entrance::challenge))
                .orElse(null);
        call.answer(new SaslHandshakeResponseData()
                .setErrorCode((isKnown ? Errors.NONE : Errors.UNSUPPORTED_SASL_MECHANISM).code())
                .setMechanisms(MECHANISMS));
    }

    void authenticate(Call call, SaslAuthenticateRequestData request) {
        if (scram != null) {
            call.answer(step(scram, request.authBytes()));
        } else if (mechanism.equals(PLAIN)) {
            call.answer(plain(request.authBytes()));
        } else {
            call.answer(new SaslAuthenticateResponseData()
                    .setErrorCode(Errors.ILLEGAL_SASL_STATE.code())
                    .setErrorMessage("a mechanism has to be agreed on first"));
        }
    }

    /** The message is the authorization id, the user name and the password, separated by NUL (RFC 4616). */
    private CompletableFuture<SaslAuthenticateResponseData> plain(byte[] message) {
        if (!isPrivate) {
            return CompletableFuture.completedFuture(refused(IN_THE_CLEAR));
        }
        String[] parts = new String(message, StandardCharsets.UTF_8).split("\0", -1);
        if (parts.length != 3 || parts[1].isEmpty()) {
            return CompletableFuture.completedFuture(refused(Entrance.WRONG_PASSWORD));
        }
        if (!parts[0].isEmpty() && !parts[0].equals(parts[1])) {
            return failed(parts[1], OTHER_IDENTITY);
        }
        return entrance.check(parts[1], parts[2], from)
                .thenApplyAsync(
                        user -> {
                            user.ifPresent(this::succeeded);
                            return user.isPresent()
                                    ? new SaslAuthenticateResponseData()
                                    : refused(Entrance.WRONG_PASSWORD);
                        },
                        connection::execute);
    }

    private CompletableFuture<SaslAuthenticateResponseData> step(ScramProof proof, byte[] message) {
        Optional<byte[]> reply = proof.next(message);
        if (reply.isEmpty()) {
            return failed(proof.claimed(), proof.asksForOtherIdentity() ? OTHER_IDENTITY : Entrance.WRONG_PASSWORD);
        }
        return entrance.turn(proof.claimed(), from)
                .thenApplyAsync(
                        now -> {
                            proof.proven().ifPresent(this::succeeded);
                            return new SaslAuthenticateResponseData().setAuthBytes(reply.get());
                        },
                        connection::execute);
    }

    private CompletableFuture<SaslAuthenticateResponseData> failed(String name, String why) {
        return entrance.failed(name, from, why).thenApply(now -> refused(why));
    }

    private void succeeded(UserImage user) {
        expectsRawToken = false;
        isHere(entrance.byPassword(user, from));
    }

    private void isHere(Permissions who) {
        if (!closed) {
            unwatch.run();
            permissions = who;
            missing = "";
            unwatch = who.watch(connection::refuse);
        }
    }

    /** The connection is gone. */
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
