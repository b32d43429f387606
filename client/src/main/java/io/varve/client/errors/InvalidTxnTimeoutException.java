// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The transaction timeout is above the node setting {@code transaction.max.timeout.ms}. */
public final class InvalidTxnTimeoutException extends VarveException {
    private static final long serialVersionUID = 1L;

    public InvalidTxnTimeoutException(ErrorDetails details) {
        super(details);
    }
}
