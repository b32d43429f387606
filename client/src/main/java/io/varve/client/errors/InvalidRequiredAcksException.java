// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The {@code acks} value is invalid, or is not {@code all} although idempotence is enabled. */
public final class InvalidRequiredAcksException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidRequiredAcksException(ErrorDetails details) {
        super(details);
    }
}
