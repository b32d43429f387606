// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The leader no longer has state for this producer id. */
public final class UnknownProducerIdException extends VarveException {
    private static final long serialVersionUID = 1L;

    public UnknownProducerIdException(ErrorDetails details) {
        super(details);
    }
}
