// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The group id is empty or too long. */
public final class InvalidGroupIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidGroupIdException(ErrorDetails details) {
        super(details);
    }
}
