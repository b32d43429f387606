// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The topic pattern is not a valid RE2 regular expression. */
public final class InvalidRegularExpressionException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidRegularExpressionException(ErrorDetails details) {
        super(details);
    }
}
