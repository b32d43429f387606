// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** No rule allows this, or one forbids it; the message says who, what and to which thing. */
public final class AuthorizationException extends VarveException {
    private static final long serialVersionUID = 1L;

    public AuthorizationException(ErrorDetails details) {
        super(details);
    }

    /** Such as {@code User:billing}; empty if the node has not said. */
    public String principal() {
        return details().metadata().getOrDefault("principal", "");
    }

    /** Such as {@code write}; empty if the node has not said. */
    public String operation() {
        return details().metadata().getOrDefault("operation", "");
    }

    /** Such as {@code topic:orders}, or {@code cluster}; empty if the node has not said. */
    public String resource() {
        return details().metadata().getOrDefault("resource", "");
    }
}
