// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The transaction cannot commit, for example because it timed out. Abort it, and repeat its work in a new one. */
public final class TransactionAbortableException extends VarveException {
    private static final long serialVersionUID = 1L;

    public TransactionAbortableException(ErrorDetails details) {
        super(details);
    }
}
