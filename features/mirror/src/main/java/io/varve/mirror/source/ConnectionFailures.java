// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure.Reason;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** Explains a broken connection. A broker closes the socket without a word on most mismatches, so the step that failed is the only clue. */
final class ConnectionFailures {
    private ConnectionFailures() {}

    static boolean isTls(Exception failure) {
        return failure instanceof SSLException || failure instanceof SslAuthenticationException;
    }

    static SourceException unreachable(Endpoint endpoint, String cause) {
        return new SourceException(
                Reason.UNREACHABLE, "cannot connect to " + endpoint + " (" + cause + "): " + endpoint.remedy());
    }

    /** @param spokeTls whether TLS itself reported the failure, and not the socket */
    static SourceException tls(Endpoint endpoint, String cause, boolean spokeTls) {
        String remedy = spokeTls
                ? "check that the trust store has the source's CA, that the broker's certificate names this host, and that the key store has a"
                        + " certificate that the source accepts"
                : "check that this port uses TLS, and whether it requires a client certificate";
        return new SourceException(
                Reason.TLS_FAILED, "the TLS handshake with " + endpoint + " failed (" + cause + "): " + remedy);
    }

    /** @param step the request of the handshake that was in flight, or null if the handshake was complete */
    static SourceException lost(Endpoint endpoint, String cause, @Nullable ApiKeys step, SourceConfig config) {
        String remedy = "";
        if (step == ApiKeys.API_VERSIONS) {
            remedy = config.tls() == null
                    ? ": check that this port is a Kafka listener, and whether it requires TLS (security.protocol)"
                    : ": check that this port is a Kafka listener, and whether it requires a client certificate";
        } else if (step == ApiKeys.METADATA && config.login() == null) {
            remedy =
                    ": if this listener requires SASL, set security.protocol, sasl.mechanism, sasl.username and sasl.password in the source file";
        }
        return new SourceException(
                Reason.DISCONNECTED,
                "the connection to " + endpoint + " was lost" + (step == null ? "" : " during its handshake") + " ("
                        + cause + ")" + remedy);
    }
}
