// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** Authentication failed: the credentials are missing, wrong or expired, or the mechanism is not supported. */
public final class AuthenticationException extends VarveException {
    private static final long serialVersionUID = 1L;

    public AuthenticationException(ErrorDetails details) {
        super(details);
    }
}
