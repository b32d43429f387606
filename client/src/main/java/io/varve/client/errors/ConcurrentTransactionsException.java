// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The previous transaction of the transactional id has not reached all its partitions yet. */
public final class ConcurrentTransactionsException extends VarveException {
    private static final long serialVersionUID = 1L;

    public ConcurrentTransactionsException(ErrorDetails details) {
        super(details);
    }
}
