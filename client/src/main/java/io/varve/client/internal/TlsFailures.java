// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.grpc.Status;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.transport.CallFailure;
import io.varve.transport.TlsMismatch;
import io.varve.transport.UntrustedCertificateException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Recognizes TLS failures: an untrusted certificate, or TLS on only one side of a connection. Stateless. */
public final class TlsFailures {
    public static final String REASON = "TLS_FAILED";

    private TlsFailures() {}

    /** Returns null for other failures. The error is retriable only because another node may be configured differently. */
    static @Nullable ErrorDetails of(Status status, Throwable failure, String what) {
        if (TlsMismatch.isWantedThere(status)) {
            return failed(
                    what + " failed: the listener speaks TLS, but this client does not",
                    "specify the cluster's ca.crt with --ca FILE, VARVE_CA, a profile, or tls(..) in the Java client");
        }
        Throwable untrusted = CallFailure.find(failure, UntrustedCertificateException.class);
        if (untrusted != null) {
            return failed(what + " failed: " + untrusted.getMessage(), "");
        }
        return TlsMismatch.isMissingThere(status)
                ? failed(
                        what + " failed: this client speaks TLS, but the listener does not",
                        "omit --ca and VARVE_CA, or tls(..) in the Java client")
                : null;
    }

    private static ErrorDetails failed(String message, String hint) {
        return new ErrorDetails(
                ErrorCode.UNAVAILABLE, REASON, message, hint, true, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
