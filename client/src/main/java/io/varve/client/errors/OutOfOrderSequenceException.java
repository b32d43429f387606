// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/** The batch's sequence number leaves a gap: the leader is missing earlier records from this producer. */
public final class OutOfOrderSequenceException extends VarveException {
    private static final long serialVersionUID = 1L;

    public OutOfOrderSequenceException(ErrorDetails details) {
        super(details);
    }
}
