// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.oidc;

import io.varve.broker.error.BrokerException;
import org.jspecify.annotations.Nullable;

/** A token was refused or could not be checked, or a request to the provider failed. The message never contains a token. */
public final class OidcException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final int QUOTED_CHARS_MAX = 200;

    /** Whether the client should give up, get a new token, or try again. */
    public enum Kind {
        INVALID,
        EXPIRED,
        /** The provider did not answer as it should. */
        UNAVAILABLE,
        /** Too many tokens are waiting for their check. */
        BUSY
    }

    private final Kind kind;
    private final String claimedName;

    OidcException(Kind kind, String message, String claimedName) {
        super(message, null, false, false);
        this.kind = kind;
        this.claimedName = claimedName;
    }

    static OidcException unavailable(String message) {
        return new OidcException(Kind.UNAVAILABLE, message, "");
    }

    /** Returns the cause of a failed future of this package. */
    public static OidcException of(Throwable failure) {
        Throwable cause = BrokerException.unwrap(failure);
        return cause instanceof OidcException known ? known : unavailable("the token could not be checked: " + cause);
    }

    public Kind kind() {
        return kind;
    }

    /** The user name, with its prefix, that the token claims; empty if unknown. It is not verified. */
    public String claimedName() {
        return claimedName;
    }

    public String why() {
        return String.valueOf(getMessage());
    }

    /** Makes a value from a token or from the provider safe to print. */
    static String quoted(@Nullable Object value) {
        if (value == null) {
            return "missing";
        }
        String text = value.toString();
        String shown = text.length() > QUOTED_CHARS_MAX ? text.substring(0, QUOTED_CHARS_MAX) + "..." : text;
        return "\"" + shown.replaceAll("[^ -~]|\"", "?") + "\"";
    }
}
