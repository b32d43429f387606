// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The coordinator does not know the transactional id with this producer id, usually because the id has expired. */
public final class InvalidPidMappingException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidPidMappingException(ErrorDetails details) {
        super(details);
    }
}
