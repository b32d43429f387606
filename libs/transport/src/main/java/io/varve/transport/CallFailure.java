// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import org.jspecify.annotations.Nullable;

/** Why a call failed, for people: gRPC's own text may hold a stack trace. <i>Stateless.</i> */
public final class CallFailure {
    /** The host answered that no process listens on the port. */
    public static final String REFUSED = "connection refused";

    /** The host did not answer, so the node may well be running. */
    public static final String TIMED_OUT = "connection timed out";

    private static final int CAUSES = 16;

    private CallFailure() {}

    /** Part of a sentence, on one line. */
    public static String text(Throwable failure) {
        Throwable connect = find(failure, ConnectException.class);
        if (connect != null) {
            // Netty and the JDK use this type for every failure to connect, so only the text tells them apart.
            String message = String.valueOf(connect.getMessage());
            if (message.contains("timed out")) {
                return TIMED_OUT;
            }
            return message.contains("unreachable") || message.contains("No route") ? "no route to host" : REFUSED;
        }
        if (find(failure, UnknownHostException.class) != null) {
            return "unknown host";
        }
        Throwable distrust = find(failure, CertificateException.class); // BoringSSL says nothing of it in its own words
        if (distrust != null) {
            return String.valueOf(distrust.getMessage());
        }
        Status status = Status.fromThrowable(failure);
        String description = status.getDescription();
        Throwable cause = status.getCause();
        String told = cause == null || cause.getMessage() == null
                ? ""
                : cause.getMessage().lines().findFirst().orElse("");
        if (description == null) {
            return told.isEmpty() ? status.getCode().toString() : told;
        }
        return told.isEmpty() ? description : description + " (" + told + ")";
    }

    /** The first of this type among a failure and its causes. */
    public static @Nullable Throwable find(@Nullable Throwable failure, Class<? extends Throwable> type) {
        int depth = 0;
        for (Throwable t = failure; t != null && depth < CAUSES; t = t.getCause(), depth++) {
            if (type.isInstance(t)) {
                return t;
            }
        }
        return null;
    }
}
