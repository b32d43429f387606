// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The coordinator does not support the requested partition assignor. */
public final class UnsupportedAssignorException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnsupportedAssignorException(ErrorDetails details) {
        super(details);
    }
}
