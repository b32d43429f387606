// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The request does not fit the state of the transaction, such as an abort after a commit. */
public final class InvalidTxnStateException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidTxnStateException(ErrorDetails details) {
        super(details);
    }
}
