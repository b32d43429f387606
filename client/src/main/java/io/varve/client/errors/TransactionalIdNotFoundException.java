// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The transactional id has never been used, or has expired. */
public final class TransactionalIdNotFoundException extends VarveException {
    private static final long serialVersionUID = 1L;

    public TransactionalIdNotFoundException(ErrorDetails details) {
        super(details);
    }
}
