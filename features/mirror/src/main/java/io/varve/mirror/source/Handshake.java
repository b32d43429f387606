// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.mirror.api.Answer;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.source.Request.Api;
import io.varve.mirror.source.SourceConfig.Login;
import io.varve.transport.PasswordKeys;
import io.varve.transport.ScramClient;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The requests that begin a connection: ApiVersions, SASL if the source file asks for it, and Metadata for the cluster id (X3). */
final class Handshake {
    /** Every broker answers version 0, so no second attempt is needed. */
    private static final Api<ApiVersionsResponseData> API_VERSIONS =
            new Api<>(ApiVersionsResponseData::new, r -> 0, 0, 0);

    private static final Api<SaslHandshakeResponseData> SASL_HANDSHAKE =
            new Api<>(SaslHandshakeResponseData::new, r -> 0, 1, 1);
    private static final Api<SaslAuthenticateResponseData> SASL_AUTHENTICATE =
            new Api<>(SaslAuthenticateResponseData::new, r -> 0, 0, 2);

    private final Endpoint endpoint;
    private final @Nullable Login login;
    private final KnownCluster cluster;
    private Versions versions = Versions.INITIAL;
    private long sessionMillis;

    /** @param request null when the connection is ready */
    record Next(@Nullable Request<?, Next> request) {}

    Handshake(Endpoint endpoint, @Nullable Login login, KnownCluster cluster) {
        this.endpoint = endpoint;
        this.login = login;
        this.cluster = cluster;
    }

    Versions versions() {
        return versions;
    }

    /** Returns how long the broker accepts the authentication, or 0 if it does not expire. */
    long sessionMillis() {
        return sessionMillis;
    }

    Request<?, Next> first() {
        return Request.of(
                API_VERSIONS,
                new ApiVersionsRequestData(),
                response -> Failures.unless(response.errorCode(), "", "ApiVersions", () -> {
                    versions = new Versions(response);
                    return login == null ? identify() : chooseMechanism(login);
                }));
    }

    private Answer<Next> chooseMechanism(Login as) {
        return then(Request.of(
                SASL_HANDSHAKE, new SaslHandshakeRequestData().setMechanism(as.mechanism()), response -> {
                    if (response.errorCode() == Errors.UNSUPPORTED_SASL_MECHANISM.code()) {
                        return refused("does not offer " + as.mechanism() + ": set sasl.mechanism to one of "
                                + Failures.quote(response.mechanisms().toString()));
                    }
                    if (response.errorCode() != 0) {
                        return refused("does not use SASL on this port: set security.protocol to that of the listener");
                    }
                    return as.mechanism().equals(SourceConfig.PLAIN)
                            ? authenticate(as, "\0" + as.user() + "\0" + as.password(), reply -> identify())
                            : scram(as);
                }));
    }

    private Answer<Next> scram(Login as) {
        var scram = new ScramClient(as.user(), UUID.randomUUID().toString());
        return authenticate(as, scram.firstMessage(), challenge -> {
            String proof;
            try {
                proof = scram.finalMessage(as.mechanism(), new String(challenge, UTF_8), as.password());
            } catch (IllegalArgumentException e) {
                return refused("sent a SCRAM challenge that is invalid or has an iteration count outside 4096 to "
                        + PasswordKeys.ITERATIONS + ": set the user's password on the source again");
            }
            return authenticate(
                    as,
                    proof,
                    signature -> scram.isProof(signature)
                            ? identify()
                            : refused(
                                    "could not prove that it knows the user's SCRAM credential: check that the address is the source's"));
        });
    }

    private Answer<Next> authenticate(Login as, String message, Function<byte[], Answer<Next>> onReply) {
        return then(Request.of(
                SASL_AUTHENTICATE,
                new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8)),
                response -> {
                    if (response.errorCode() != 0) {
                        // The broker's own message is left out, because it could repeat the password.
                        return refused("refused the password of user " + Failures.quote(as.user()) + " ("
                                + as.mechanism() + "): correct sasl.username and sasl.password in the source file");
                    }
                    sessionMillis = response.sessionLifetimeMs();
                    return onReply.apply(response.authBytes());
                }));
    }

    private Answer<Next> identify() {
        return then(ClusterRequests.metadata(cluster, List.of(), metadata -> new Next(null)));
    }

    private Answer<Next> refused(String predicate) {
        return Answer.failed(Reason.AUTHENTICATION_FAILED, endpoint + " " + predicate);
    }

    private static Answer<Next> then(Request<?, Next> request) {
        return Answer.of(new Next(request));
    }
}
