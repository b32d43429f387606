// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * Authorization failed: no ACL allows the operation, or an ACL denies it. The message names the principal, the
 * operation and the resource.
 */
public final class AuthorizationException extends VarveException {
    private static final long serialVersionUID = 1L;

    public AuthorizationException(ErrorDetails details) {
        super(details);
    }

    /** Returns the principal, such as {@code User:billing}, or an empty string if the node did not report it. */
    public String principal() {
        return details().metadata().getOrDefault("principal", "");
    }

    /** Returns the operation, such as {@code write}, or an empty string if the node did not report it. */
    public String operation() {
        return details().metadata().getOrDefault("operation", "");
    }

    /**
     * Returns the resource, such as {@code topic:orders} or {@code cluster}, or an empty string if the node did not
     * report it.
     */
    public String resource() {
        return details().metadata().getOrDefault("resource", "");
    }
}
